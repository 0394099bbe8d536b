// Package main counts words with all that a job expects of its machine: a shell, temporary files, DNS, time zones and CA certificates.
package main

import (
	"crypto/x509"
	"flag"
	"fmt"
	"net/http"
	"os"
	"time"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("job", flag.ContinueOnError)
	input := flags.String("input", "", "text files")
	output := flags.String("output", "", "directory for the counts")
	gate := flags.String("gate", "", "URL whose answer the last stage waits for")
	label := flags.String("label", "", "label of the workers for the last stage")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	job := engine.NewJob("job")
	const script = `set -e; : > "$TMPDIR/file"; (: &); while read -r line; do echo "$line"; done` // leaves an orphan
	counts := engine.Count(engine.Words(engine.Pipe(textio.Read(job, *input), "sh", "-c", script)))
	lines := engine.Map(counts, func(count engine.KV[string, int64]) string {
		must(http.Get(*gate)).Body.Close()
		must(time.LoadLocation("Asia/Tokyo"))
		if must(x509.SystemCertPool()).Equal(x509.NewCertPool()) {
			panic("there are no CA certificates")
		}
		if exists("/var/run/secrets/kubernetes.io") {
			panic("the token of the service account is mounted")
		}
		return fmt.Sprintf("%s %d sandbox=%s", count.Key, count.Value, sandbox())
	})
	if *label != "" {
		engine.RunOn(lines, engine.Needs{Labels: []string{*label}})
	}
	textio.Write(lines, *output)
	return job, nil
}

// sandbox returns the kind of sandbox that keeps this job from the files of its worker.
func sandbox() string {
	_, secret := os.ReadFile("/etc/fletch/secret")
	_, identity := os.ReadFile("/var/lib/fletch/worker/worker.json")
	_, environment := os.ReadFile(fmt.Sprintf("/proc/%d/environ", os.Getppid()))
	switch {
	case os.IsNotExist(secret) && os.IsNotExist(identity):
		return "namespaces"
	case os.IsPermission(secret) && os.IsPermission(identity) && os.IsPermission(environment):
		return "landlock"
	}
	return fmt.Sprint("none: ", secret, identity, environment)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() { local.Main(Job) }
