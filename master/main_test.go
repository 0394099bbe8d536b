package master

import (
	"flag"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "12"); err != nil { // tests with several masters mostly wait for elections
		panic(err)
	}
	goleak.VerifyTestMain(m)
}
