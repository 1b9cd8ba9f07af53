// The files of the web interface, as parts of the program.
#pragma once

/// A file as it is, and compressed.
typedef struct {
  const char *_Nonnull name;
  const unsigned char *_Nonnull plain;
  long plain_size;
  const unsigned char *_Nonnull gzip;
  long gzip_size;
} webui_asset;

/// 0 in a program that was built without the interface.
int webui_asset_count(void);
webui_asset webui_asset_at(int index);
