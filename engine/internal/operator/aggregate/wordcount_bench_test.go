package aggregate

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
)

// discardPort counts rows and drops them.
type discardPort struct{ rows int64 }

func (p *discardPort) Write(rec arrow.Record, _ []uint32) error {
	p.rows += rec.NumRows()
	return nil
}

// BenchmarkWordCountTask splits lines in memory into words and counts these, as the map tasks of a word count do.
func BenchmarkWordCountTask(b *testing.B) {
	words := zipfWords(1<<21, 1_000_000)
	var lines []string
	bytes := 0
	for i := 0; i < len(words); i += 10 {
		lines = append(lines, strings.Join(words[i:min(i+10, len(words))], " "))
		bytes += len(lines[len(lines)-1]) + 1
	}
	x, text := KeyedFor[string, None, int64](CountFold), optest.TypeFor[string]()
	optest.OnCoroutine(b, func(t *exec.Task) error {
		combine := Combine(t, &discardPort{}, 32, x)
		split := exec.FlatMap(t, 0, "yield", text, text, exec.Sequences(strings.FieldsSeq), combine)
		b.SetBytes(int64(bytes))
		for b.Loop() {
			optest.Send(split, lines...)
		}
		b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(words)), "ns/word")
		return nil
	})
}
