package storage

import (
	"os"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	if dir := os.Getenv(ownerEnv); dir != "" {
		ownUntilKilled(dir)
	}
	// Tests with a concurrent reader wait for that reader instead of sleeping.
	systemDisk.listed = func() {}
	for name, d := range disks {
		d.listed = systemDisk.listed
		disks[name] = d
	}
	goleak.VerifyTestMain(m)
}
