package harness

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// WithRules builds fletch with other numbers in its planner: values has Go expressions, by the fields of planner.Rules and planner.Scale.
func (p *Program) WithRules(t *testing.T, values map[string]string) *Program {
	t.Helper()
	root, err := ModuleDir()
	Must(t, err)
	file := filepath.Join(root, "internal/base/plan/planner/default_rules.go")
	source, err := os.ReadFile(file)
	Must(t, err)
	for name, value := range values {
		field := regexp.MustCompile(`(?m)^\t+` + name + `: .*,$`)
		if !field.Match(source) {
			t.Fatalf("%s does not set %s", file, name)
		}
		source = field.ReplaceAllLiteral(source, []byte(name+": "+value+","))
	}
	dir := t.TempDir()
	overlay, err := json.Marshal(map[string]map[string]string{"Replace": {file: dir + "/rules.go"}})
	Must(t, err)
	Must(t, os.WriteFile(dir+"/rules.go", source, 0o600))
	Must(t, os.WriteFile(dir+"/overlay.json", overlay, 0o600))
	other := &Program{path: filepath.Join(p.dir, "bin", t.Name()), dir: p.dir, environment: slices.Clone(p.environment)}
	Must(t, BuildFletch(other.path, "-overlay="+dir+"/overlay.json"))
	return other
}
