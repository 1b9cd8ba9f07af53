#include "WebUI.h"

// ../bundle writes the files. SwiftPM skips their folder, since it is hidden.
#if __has_include(".bundle/app.js.gz")

// Unlike the assembler's .incbin, #embed does not depend on the format of object files.
#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char script[] = {
#embed ".bundle/app.js"
};
static const unsigned char script_gzip[] = {
#embed ".bundle/app.js.gz"
};
static const unsigned char styles[] = {
#embed ".bundle/app.css"
};
static const unsigned char styles_gzip[] = {
#embed ".bundle/app.css.gz"
};
static const unsigned char icon[] = {
#embed ".bundle/icon.svg"
};
static const unsigned char icon_gzip[] = {
#embed ".bundle/icon.svg.gz"
};

static const webui_asset assets[] = {
    {"app.js", script, sizeof script, script_gzip, sizeof script_gzip},
    {"app.css", styles, sizeof styles, styles_gzip, sizeof styles_gzip},
    {"icon.svg", icon, sizeof icon, icon_gzip, sizeof icon_gzip},
};

#else

static const webui_asset assets[0];

#endif

int webui_asset_count(void) { return sizeof assets / sizeof(webui_asset); }
webui_asset webui_asset_at(int index) { return assets[index]; }
