// A single register behind HTTP. The program uses no library, so its run depends only on the engine.
// It prints its limits, its file's metadata, its process ID, the time and random numbers.
#include <asm/unistd.h>

static long call(long number, long a, long b, long c) {
    long result;
    __asm__ volatile("syscall" : "=a"(result) : "a"(number), "D"(a), "S"(b), "d"(c) : "rcx", "r11", "memory");
    return result;
}

static void print(unsigned long number) {
    char text[17];
    for (int index = 0; index < 16; index++) text[index] = "0123456789abcdef"[number >> (60 - 4 * index) & 15];
    text[16] = '\n';
    call(__NR_write, 1, (long)text, sizeof text);
}

static char request[4096];
static char response[] = "HTTP/1.1 404 X\r\nConnection: close\r\nContent-Length: 20\r\n\r\n                    ";
static unsigned char address[16] = {2, 0, 0, 80};
static long words[18];

// Stores the body of a request in the response, padded with spaces.
static void store(long length) {
    char *value = response + sizeof response - 21;
    long start = length;
    while (request[start - 1] != '\n') start--;
    for (int index = 0; index < 20; index++) value[index] = start + index < length ? request[start + index] : ' ';
    response[9] = '2', response[11] = '0';
}

__attribute__((force_align_arg_pointer)) void _start(void) {
    for (int resource = 0; resource < 16; resource++) {
        call(__NR_getrlimit, resource, (long)words, 0);
        print(words[0] ^ words[1] << 1);
    }
    call(__NR_stat, (long)"/proc/self/exe", (long)words, 0);
    print(words[1]), print(words[11]), print(call(__NR_getpid, 0, 0, 0));
    long listener = call(__NR_socket, 2, 1, 0);
    call(__NR_bind, listener, (long)address, sizeof address);
    call(__NR_listen, listener, 16, 0);
    for (;;) {
        long connection = call(__NR_accept, listener, 0, 0);
        long length = call(__NR_read, connection, (long)request, sizeof request);
        if (length > 0) {
            if (request[0] == 'P') store(length);
            call(__NR_clock_gettime, 0, (long)words, 0);
            call(__NR_getrandom, (long)&words[2], 8, 0);
            print(words[0] * 1000000000 + words[1]), print(words[2]);
            call(__NR_write, connection, (long)response, sizeof response - 1);
        }
        call(__NR_close, connection, 0, 0);
    }
}
