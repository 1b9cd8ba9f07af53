#include "EnvoyDescriptors.h"

// Unlike the assembler's .incbin, #embed is reported as a dependency, so a changed set is compiled again.
#pragma clang diagnostic ignored "-Wc23-extensions"

// Serialized sets one after the other are a set, too.
static const unsigned char sets[] = {
#include "sets.inc"
};

const unsigned char *envoy_descriptors(void) { return sets; }
long envoy_descriptors_size(void) { return sizeof sets; }
