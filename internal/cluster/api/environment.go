package api

import (
	"bytes"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"

	"fletch/internal/base/auth/mask"
	"fletch/internal/base/auth/secretargs"
)

// The limits of a job's variables and secrets together.
const (
	maxVariables     = 256
	maxVariableBytes = 64 << 10
)

var (
	variableName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z_]\w{0,127}$`) })
	// reservedName matches the variables that decide how an executor starts: those of Fletch, of the loader, and of Go's runtime. The time zone
	// is part of the graph.
	reservedName = regexp.MustCompile(`^(_?FLETCH_.*|LD_.*|GLIBC_TUNABLES|GO(DEBUG|GC|MAXPROCS|MEMLIMIT|TRACEBACK)|TMPDIR|TZ)$`)
)

// Check returns an error if a job can't have these variables and secrets. The error shows no value.
func (m *Environment) Check() error {
	all := slices.Concat(m.GetVariables(), m.GetSecrets())
	if len(all) > maxVariables {
		return fmt.Errorf("the job has %d variables and secrets, the limit is %d", len(all), maxVariables)
	}
	seen, size := map[string]bool{}, 0
	for i, variable := range all {
		size += len(variable)
		name, value, ok := strings.Cut(string(variable), "=")
		switch {
		case !ok || !variableName().MatchString(name):
			return fmt.Errorf("%.20q is not the name of a variable: use up to 128 letters, digits and '_', and no digit first", name)
		case reservedName.MatchString(name):
			return fmt.Errorf("a job can't set the variable %s, which would change how its process starts: choose another name, or set it for the program that needs it", name)
		case seen[name]:
			return fmt.Errorf("the variable %s is set twice", name)
		case strings.Contains(value, "\x00"):
			return fmt.Errorf("the value of %s has a zero byte, which no variable can hold: encode it, such as in base64", name)
		case size > maxVariableBytes:
			return fmt.Errorf("with %s, the job's variables and secrets have more than %d KiB: ship large values as files", name, maxVariableBytes>>10)
		case i >= len(m.GetVariables()) && len(value) < mask.MinBytes:
			return fmt.Errorf("the secret %s has fewer than %d bytes, so it can't be masked: is it set correctly?", name, mask.MinBytes)
		}
		seen[name] = true
	}
	return nil
}

// CheckEnvironment checks the job's variables and secrets. It refuses a secret that is also in what the masters store as clear text.
func (r *SubmitRequest) CheckEnvironment() error {
	env := r.GetEnvironment()
	if err := env.Check(); err != nil {
		return err
	}
	graph, err := proto.Marshal(r.GetGraph())
	if err != nil {
		return err
	}
	if i := secretargs.Repeated(r.GetArgs(), string(graph)); i >= 0 {
		return fmt.Errorf("the password in the argument %q is also in the job's plan, such as in the name of an input "+
			"or output, which the masters store as clear text: remove it there, and let the job's functions use it. "+
			"If it is no password, pass it with --env", secretargs.Mask(r.GetArgs())[i])
	}
	for _, stored := range []struct {
		what string
		text []byte
	}{
		{"arguments", []byte(strings.Join(r.GetArgs(), "\x00"))},
		{"variables", bytes.Join(env.GetVariables(), []byte{0})},
		{"plan, such as in the name of an input or output", graph},
	} {
		for _, secret := range env.GetSecrets() {
			name, value, _ := strings.Cut(string(secret), "=")
			if bytes.Contains(stored.text, []byte(value)) || bytes.Contains(stored.text, []byte(url.QueryEscape(value))) {
				return fmt.Errorf("the value of the secret %s is also in the job's %s, where the masters would store it as clear text: "+
					"remove it there, and let the job's functions read it with os.Getenv", name, stored.what)
			}
		}
	}
	return nil
}
