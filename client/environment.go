package client

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/submit/jobfiles"
)

// environment returns the job's variables and secrets. It is nil if the job has neither these nor files.
func (s *Submission) environment() (*api.Environment, error) {
	if len(s.Env)+len(s.Secrets)+len(s.Files) == 0 {
		return nil, nil
	}
	var err error
	list := func(values map[string]string) (variables [][]byte) {
		for _, name := range slices.Sorted(maps.Keys(values)) {
			if strings.Contains(name, "=") {
				err = errors.New("the name of a variable or secret contains '=': put its value into the map")
			}
			variables = append(variables, []byte(name+"="+values[name]))
		}
		return variables
	}
	env := &api.Environment{Variables: list(s.Env), Secrets: list(s.Secrets)}
	return env, err
}

// putFiles uploads the archive of a job's files, unless the cluster has it already, and returns its SHA-256.
func (c *Client) putFiles(ctx context.Context, names []string) (sum string, err error) {
	files, err := jobfiles.Find(names)
	if err != nil {
		return "", fault.WithClass(fault.Permanent, err)
	}
	dir, err := os.MkdirTemp("", "fletch-files-") // a master that links to the file makes it readable
	if err != nil {
		return "", fmt.Errorf("%w: set TMPDIR to a writable directory", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	f, err := os.Create(filepath.Join(dir, "files.tar"))
	if err != nil {
		return "", err
	}
	hash := sha256.New()
	w := bufio.NewWriterSize(io.MultiWriter(f, hash), 1<<20)
	if err := errors.Join(files.Pack(ctx, w), w.Flush(), f.Close()); err != nil {
		return "", err
	}
	sum = hex.EncodeToString(hash.Sum(nil))
	return sum, c.GivePlugin(ctx, f.Name(), sum)
}
