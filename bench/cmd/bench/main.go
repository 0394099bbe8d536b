// Command bench compares Fletch with hand-written programs and other engines, and prints one table. Run it in the
// directory of the benchmarks' module. It shows targets that are not met. A wrong result is an error.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"os/signal"
	"strings"
	"time"

	"fletch/bench/report"
	"fletch/bench/suite"
	"fletch/internal/base/text/units"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	log.SetFlags(0)
	if err := run(ctx, os.Args[1:], os.Stdout, os.Stderr); err != nil && !errors.Is(err, flag.ErrHelp) {
		stop()
		log.Fatal(err)
	}
}

func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	flags := flag.NewFlagSet("bench", flag.ContinueOnError)
	flags.SetOutput(stderr)
	size := flags.String("size", "1GB", "size of the text for the word count; the other inputs grow and shrink with it")
	base := flags.String("base", "", "a commit of Fletch to compare with")
	words := flags.Int("words", 1e6, "distinct words in the inputs")
	rounds := flags.Int("rounds", 2, "measured rounds of each contest, after one to warm up")
	timeout := flags.Duration("timeout", 10*time.Minute, "time limit for one run of one contestant")
	names := flags.String("run", suite.Headline, "benchmarks to run:\n"+suite.List())
	asJSON := flags.Bool("json", false, "print JSON instead of the table")
	if err := flags.Parse(args); err != nil {
		return err
	}
	bytes, err := units.ParseSize(*size)
	if err != nil {
		return err
	}
	if bytes < 1 || *rounds < 1 || *words < 1 || flags.NArg() > 0 {
		return fmt.Errorf("--size, --rounds and --words must be positive, and there must be no arguments except flags")
	}
	rows, err := suite.Run(ctx, suite.Config{
		Module:     ".",
		Repository: "..",
		Work:       ".",
		Bytes:      bytes,
		Words:      *words,
		Base:       *base,
		Rounds:     *rounds,
		Timeout:    *timeout,
		Progress:   stderr,
	}, strings.Split(*names, ","))
	if len(rows) == 0 {
		return err
	}
	write := report.WriteText
	if *asJSON {
		write = report.WriteJSON
	}
	return errors.Join(write(stdout, rows), err)
}
