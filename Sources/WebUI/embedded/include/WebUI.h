// The files of the web interface, as parts of the program.
#pragma once

/// A file as it is from `plain` to `gzip`, and compressed from there to `end`.
typedef struct {
  const char *_Nonnull name, *_Nonnull plain, *_Nonnull gzip, *_Nonnull end;
} webui_asset;

/// 0 in a program that was built without the interface.
int webui_asset_count(void);
webui_asset webui_asset_at(int index);
