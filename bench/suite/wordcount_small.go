package suite

import (
	"context"
	"fmt"

	"fletch/bench/report"
	"fletch/internal/base/sys/machine"
)

// slotBytes is the memory for a word of at most 15 bytes and its count in a table: a slot of 24 bytes, with at most
// three in four slots used.
const slotBytes = 32

// wordCountSmall counts very many distinct words, with the least memory and with plenty.
func wordCountSmall(ctx context.Context, c Config) ([]report.Row, error) {
	c.Words = int(c.scaled(20e6))
	file, err := text(ctx, c, c.Bytes)
	if err != nil {
		return nil, err
	}
	counter := func(bytes int64) entrant {
		e := wordCounters(c, file)[fletch]
		e.name, e.env = fletch+" "+memorySize(bytes), withMemory(bytes)
		return e
	}
	result := keysAndValues()
	rows, err := compete(ctx, c, fmt.Sprintf("word count %s, many words", size(c.Bytes)), c.Bytes, result, counter(largeMemory), counter(machine.LeastMemory))
	if err != nil {
		return nil, err
	}
	large, least := &rows[0], &rows[1]
	large.Notes = []string{fmt.Sprintf("%s words: a table of %.0f MB", count(result.Len()), float64(result.Len()*slotBytes)/1e6)}
	least.Targets = []report.Target{resident(*least, machine.LeastMemory)}
	least.Notes = []string{fmt.Sprintf("%.2f times the time of %s", least.Seconds/large.Seconds, large.Contestant)}
	return rows, nil
}
