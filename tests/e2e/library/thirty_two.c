// Keeps running even after its turn has ended. programs_test.py compiles it as a 32-bit program.
#include <stdio.h>
#include <unistd.h>

#include "duckduckgoose.h"

int main(void) {
  uint64_t token = 0;
  ddg_election* const mail = ddg_join("mail", NULL);
  ddg_wait(mail, -1, &token);
  printf("begin %d\n", ddg_goes_on(mail, token));
  fflush(stdout);
  pause();
}
