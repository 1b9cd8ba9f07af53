#include "WebUI.h"

// ../bundle writes the files. SwiftPM skips their folder, since it is hidden.
#if __has_include(".bundle/app.js.gz")

#define EMBED(symbol, file)                                  \
  extern const char symbol[], symbol##_gzip[], symbol##_end[]; \
  __asm__(".pushsection .rodata\n"                           \
          #symbol ": .incbin \".bundle/" file "\"\n"         \
          #symbol "_gzip: .incbin \".bundle/" file ".gz\"\n" \
          #symbol "_end: .popsection")

EMBED(script, "app.js");
EMBED(styles, "app.css");
EMBED(icon, "icon.svg");

static const webui_asset assets[] = {
    {"app.js", script, script_gzip, script_end},
    {"app.css", styles, styles_gzip, styles_end},
    {"icon.svg", icon, icon_gzip, icon_end},
};

#else

static const webui_asset assets[0];

#endif

int webui_asset_count(void) { return sizeof assets / sizeof(webui_asset); }
webui_asset webui_asset_at(int index) { return assets[index]; }
