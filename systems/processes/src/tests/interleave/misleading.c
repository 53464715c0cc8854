// A badly placed breakpoint would change the behavior of this code. A value on the stack points into the middle of an
// instruction, and a jump target directly follows a one-byte instruction.
#include <stdio.h>
#include <unistd.h>

long constant(void), carries(long skips);
extern char inside[];
asm(".text\n"
    "constant: .byte 0x48, 0xb8, 0xe8, 0, 0, 0, 0\n" // A movabs whose immediate starts with the call opcode.
    "inside: .byte 0, 0, 0; ret\n"
    "carries: xor %eax, %eax; .rept 100; clc; mov %rdi, %rcx; jrcxz 1f; jmp 2f; 1: stc; 2: adc $0, %rax; .endr; ret\n");

int main(void) {
    char *volatile numbers[4] = {inside, inside, inside, inside};
    int failed = 0;
    for (int round = 0; round < 300; round++) {
        getppid();
        failed |= carries(round % 2) != (round % 2 ? 0 : 100) || constant() != 0xe8;
    }
    puts(failed ? "wrong" : "right");
}
