package main

import (
	"fmt"
	"testing"
)

func TestWorkerKinds(t *testing.T) {
	var kinds workerKinds
	err := kinds.Set(": :1MiB gpu,a100:2MiB:dedicated eu:dedicated us::dedicated")
	if got, want := fmt.Sprint(kinds), "[{[] false 0} {[] false 1048576} {[a100 gpu] true 2097152} {[eu] true 0} {[us] true 0}]"; err != nil || got != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
	for _, bad := range []string{"GPU", "gpu:much", "gpu:1GiB:own", ":1GiB:dedicated", "gpu:1GiB,cpu:1GiB"} {
		if kinds.Set(bad) == nil {
			t.Errorf("%s is accepted", bad)
		}
	}
}
