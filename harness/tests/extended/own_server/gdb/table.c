// The shared library of `server.c`, which stores the values.
#include <stdio.h>

char table[1000][32];

void copy_value(char *target, const char *value) {
  *target = 0; // The crash is here.
  snprintf(target, sizeof table[0], "%s", value);
}
