// A store for `GET /KEY` and `PUT /KEY/VALUE` with a deliberate bug in its 40th write. The argument selects the bug.
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

extern char table[1000][32];
void copy_value(char *target, const char *value);

static const char *bug;
static char keys[1000][32];
static int write_count, data_file;
static __thread int request_count;
static sigjmp_buf recovery_point;

static void recover(int signal_number) { siglongjmp(recovery_point, signal_number); }

static void raise_again(int signal_number) {
  signal(signal_number, SIG_DFL);
  raise(signal_number);
}

static int recurse(int depth) { return recurse(depth + 1) + 1; }

static char *find(const char *key) {
  int index = 0;
  while (keys[index][0] && strcmp(keys[index], key)) index++;
  strcpy(keys[index], key);
  return table[index];
}

static void fail_in_children(void) {
  for (int count = 0; count < 3; count++) {
    if (fork() == 0) abort();
    wait(NULL);
  }
  if (fork() == 0) pause();
}

static void store(const char *key, const char *value) {
  char *target = find(key);
  if (++write_count == 40) {
    if (!strcmp(bug, "segfault") || !strcmp(bug, "handler")) target = (char *)8;
    if (!strcmp(bug, "overflow")) recurse(0);
    if (!strcmp(bug, "child")) {
      signal(SIGSEGV, recover);
      if (!sigsetjmp(recovery_point, 1)) copy_value(NULL, value);
      fail_in_children();
    }
  }
  if (write_count >= 40 && !strcmp(bug, "lose")) {
    return; // The write is lost here.
  }
  copy_value(target, value);
  pwrite(data_file, keys, sizeof keys, 0);
  pwrite(data_file, table, sizeof table, sizeof keys);
}

static void *serve(void *unused) {
  static char handler_stack[1 << 16];
  if (!strcmp(bug, "handler")) {
    sigaltstack(&(stack_t){.ss_sp = handler_stack, .ss_size = sizeof handler_stack}, NULL);
    sigaction(SIGSEGV, &(struct sigaction){.sa_handler = raise_again, .sa_flags = SA_ONSTACK | SA_NODEFER}, NULL);
  }
  int listener = socket(AF_INET, SOCK_STREAM, 0);
  bind(listener, (void *)&(struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(80)}, 16);
  listen(listener, 64);
  for (;;) {
    char request[2000] = "", key[32], value[32];
    const char *body = "";
    int connection = accept(listener, NULL, NULL), status = 200;
    read(connection, request, sizeof request - 1);
    request_count++;
    if (sscanf(request, "PUT /%31[^/]/%31s", key, value) == 2) store(key, value);
    if (sscanf(request, "GET /%31s", key) == 1 && !*(body = find(key))) status = 404;
    time(NULL); // The response follows.
    dprintf(connection, "HTTP/1.1 %d X\r\nConnection: close\r\n", status);
    dprintf(connection, "Content-Length: %zu\r\n\r\n%s", strlen(body), body);
    shutdown(connection, SHUT_WR);
    close(connection);
  }
}

int main(int argc, char **argv) {
  pthread_t thread;
  bug = argv[1];
  if (!strcmp(bug, "startup")) copy_value(NULL, "");
  data_file = open("data", O_RDWR | O_CREAT, 0600);
  read(data_file, keys, sizeof keys);
  read(data_file, table, sizeof table);
  signal(SIGPIPE, SIG_IGN);
  pthread_create(&thread, NULL, serve, NULL);
  // The engine patches the call site of a frequent `getpid`.
  for (;; usleep(10000)) getpid();
}
