// Works for ever, also when its turn is over. programs_test.py compiles it for 32 bits.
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
