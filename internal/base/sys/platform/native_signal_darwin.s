#include "textflag.h"

TEXT sigactionTrampoline<>(SB), NOSPLIT, $0-0
	JMP libc_sigaction(SB)

GLOBL ·sigactionAddress(SB), RODATA, $8
DATA ·sigactionAddress(SB)/8, $sigactionTrampoline<>(SB)
