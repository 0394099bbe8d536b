package local_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/fileio"
	input "fletch/format/source"
	"fletch/internal/base/plan"
	"fletch/local"
)

func TestLimitBeforeAWrongChecksum(t *testing.T) {
	path := t.TempDir() + "/a.gz"
	for _, n := range []int{3, 400_000} {
		words := numberedWords("w", n)
		for _, name := range []string{"text", "csv", "jsonl"} {
			form := textForms[name]
			whole := gzipStored(form.of(words...))
			write(t, path, whole)
			copyWords(t, onlyFirst(form.read), path, nil, local.Config{}).want(t, words[:1], 0)
			write(t, path, strings.Replace(whole, "w0", "x0", 1))
			copyWords(t, onlyFirst(form.read), path, nil, local.Config{}).wantError(t, "is damaged")
			write(t, path, whole[:len(whole)-9])
			copyWords(t, onlyFirst(form.read), path, nil, local.Config{}).wantError(t, "is truncated")
		}
	}
	text := "sound" + strings.Repeat(" word", 1<<20)
	for file, option := range map[string]fileio.Option{
		gzipStored(text): fileio.Decompress(), zipStored(text): fileio.Members(), tarStored("sound ", text): fileio.Members(),
	} {
		write(t, path, file)
		copyWords(t, onlyFirst(firstWords(option)), path, nil, local.Config{}).want(t, []string{"sound"}, 0)
		write(t, path, strings.Replace(file, "sound", "wrong", 1))
		copyWords(t, onlyFirst(firstWords(option)), path, nil, local.Config{}).wantError(t, "is damaged")
	}
}

func TestLimitQuarantinesAWrongChecksum(t *testing.T) {
	rest := strings.Repeat("word\n", 1<<20)
	for _, c := range []struct {
		read wordReader
		file func(first string) string
	}{
		{textWords, func(first string) string { return gzipStored(first + "\n" + rest) }},
		{firstWords(fileio.Members()), func(first string) string { return tarStored(first+" ", rest) }},
	} {
		dir := t.TempDir()
		write(t, dir+"/a.gz", strings.Replace(c.file("first"), "first", "wrong", 1))
		write(t, dir+"/b.gz", strings.Replace(c.file("other"), "other", "wrong", 1))
		write(t, dir+"/c.gz", c.file("sound"))
		copyWords(t, onlyFirst(c.read), dir, nil, local.Config{MaxFailedRecords: 2}).want(t, []string{"sound"}, 2)
	}
}

func TestLimitVerifiesOnlyTheMembersThatItHasRead(t *testing.T) {
	path, member := t.TempDir()+"/a.gz", gzipStored(strings.Repeat("word\n", 10_000))
	write(t, path, strings.Repeat(member, 200)+strings.Replace(member, "word", "ward", 1))
	copyWords(t, onlyFirst(textWords), path, nil, local.Config{}).want(t, []string{"word"}, 0)
}

func TestLimitVerifiesOnlyTheFileThatItTakesFrom(t *testing.T) {
	dir := t.TempDir()
	for i := range 8 {
		write(t, fmt.Sprint(dir, "/", i, ".gz"), gzipStored(strings.Repeat(fmt.Sprintln(i), 1<<20)))
	}
	var verified atomic.Int64
	counting := func(job *engine.Job, pattern string, o input.Option) engine.Dataset[string] {
		words := textWords(job, pattern, o)
		job.Program()[0].Verify = func(*exec.Task, plan.FileRange) error {
			verified.Add(1)
			return nil
		}
		return words
	}
	copyWords(t, onlyFirst(counting), dir, nil, local.Config{Parallelism: 1, SplitBytes: 1 << 20}).want(t, []string{"0"}, 0)
	if n := verified.Load(); n != 1 {
		t.Errorf("%d files were verified", n)
	}
}
