package objecttest

import "testing"

func TestMemory(t *testing.T) { Test(t, new(Memory)) }
