package build

import (
	"strings"
	"testing"
)

func TestSystemResolverOnMacOS(t *testing.T) {
	for platform, want := range map[string]bool{"linux/amd64": true, "darwin/arm64": false} {
		if env := strings.Join(new(settings).staticEnv(platform), " "); strings.Contains(env, "netgo") != want {
			t.Errorf("%s is built with %s", platform, env)
		}
	}
}
