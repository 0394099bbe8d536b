package suite

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"fletch/bench/contest"
	"fletch/bench/python"
	"fletch/bench/report"
)

// embeddings compares the example embed with its own Python code in a multiprocessing.Pool.
func embeddings(ctx context.Context, c Config) ([]report.Row, error) {
	const direct = "python"
	example, script := filepath.Join(c.Repository, "examples", "embed"), filepath.Join(c.Module, "python", "embed_directly.py")
	interpreter, err := python.InstallFile(ctx, filepath.Join(c.Module, "bin", "embed-python"), filepath.Join(example, "requirements.txt"))
	if err != nil {
		return nil, err
	}
	n, file, path := c.scaled(4000), filepath.Join(c.data(), "passages.jsonl"), "PYTHONPATH="+example
	text, err := passages(c, n)
	if err := errors.Join(err, os.MkdirAll(c.data(), 0o755), os.WriteFile(file, text, 0o644), build(ctx, c, c.Repository, "./examples/embed")); err != nil {
		return nil, err
	}
	var first string
	judge := judgeFunc(func(result string) error {
		first = cmp.Or(first, result)
		cmd := exec.CommandContext(ctx, interpreter, script, "compare", first, result)
		cmd.Env = append(os.Environ(), path)
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("compare the embeddings: %w\n%s", err, out)
		}
		return nil
	})
	rows, err := run(ctx, c, fmt.Sprintf("embed %s passages", count(n)), 0, judge,
		contest.Contestant{Name: direct, Program: interpreter, Env: []string{path}, Args: func(output string) []string { return []string{script, "run", file, output} }},
		contest.Contestant{Name: fletch, Program: c.bin("embed"), Args: inputOutput(file, "--python", interpreter, "--script", filepath.Join(example, "embed.py"))})
	if err == nil {
		rows[1].Targets = []report.Target{report.AtLeast("throughput of "+direct, rows[1].Speed[direct], 0.9, "times")}
	}
	return rows, err
}

// passages returns n JSON lines, each with 10 to 150 consecutive words of an English text.
func passages(c Config, n int64) ([]byte, error) {
	text, err := os.ReadFile(filepath.Join(c.Repository, "LICENSE"))
	if err != nil {
		return nil, err
	}
	var lines bytes.Buffer
	words, random, encoder := strings.Fields(string(text)), rand.New(rand.NewPCG(1, 1)), json.NewEncoder(&lines)
	for i := range n {
		length := 10 + random.IntN(141)
		passage := words[random.IntN(len(words)-length):][:length]
		if err := encoder.Encode(map[string]string{"id": number(i), "text": strings.Join(passage, " ")}); err != nil {
			return nil, err
		}
	}
	return lines.Bytes(), nil
}
