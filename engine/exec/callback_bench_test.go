package exec_test

import (
	"iter"
	"testing"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
)

// BenchmarkCallBack has functions that feed one record or many records per call.
func BenchmarkCallBack(b *testing.B) {
	const records = 1 << 12
	var sum int64
	out, number := optest.Consuming(func(n int64) bool { sum += n; return true }), optest.TypeFor[int64]()
	in := make([]int64, records)
	for _, c := range []struct {
		name   string
		output int64 // records per call
	}{{"one", 1}, {"many", 100}} {
		functions := map[string]exec.Expander{
			"Process": func(feed *exec.Feed) func(unsafe.Pointer) {
				emit := exec.Yielding[int64](feed)
				return func(rec unsafe.Pointer) {
					for i := range c.output {
						emit(*(*int64)(rec) + i)
					}
				}
			},
			"FlatMap": exec.Sequences(func(rec int64) iter.Seq[int64] {
				return func(yield func(int64) bool) {
					for i := int64(0); i < c.output && yield(rec+i); i++ {
					}
				}
			}),
		}
		for _, name := range []string{"Process", "FlatMap"} {
			b.Run(name+"/"+c.name, func(b *testing.B) {
				optest.OnCoroutine(b, func(t *exec.Task) error {
					s := exec.FlatMap(t, 0, "yield", number, number, functions[name], out)
					for b.Loop() {
						optest.Send(s, in...)
					}
					b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(int64(b.N)*records*c.output), "ns/record")
					return nil
				})
			})
		}
	}
}
