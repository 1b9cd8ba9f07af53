// The descriptors of Envoy's API, as part of the program.
#pragma once

/// A serialized `google.protobuf.FileDescriptorSet`.
const unsigned char *_Nonnull envoy_descriptors(void);
long envoy_descriptors_size(void);
