package exec_test

import (
	"slices"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

type sale struct{ Shop, Product int64 }

type sales = engine.Dataset[sale]

const shopColumn, productColumn = 0, 1

func byShop(s *sale, id *int64) engine.Match    { return engine.Equal(&s.Shop, id) }
func byProduct(s *sale, id *int64) engine.Match { return engine.Equal(&s.Product, id) }

func ids(in sales) engine.Dataset[int64] { return engine.Range(in.Job(), 0, 1) }

func joined(in sales, on func(*sale, *int64) engine.Match) sales {
	return engine.JoinOn(in, ids(in), on, func(s sale, _ int64) sale { return s })
}

// TestWantsReachTheSource has lookups behind other operators. The source may skip records only if nothing else needs or changes them.
func TestWantsReachTheSource(t *testing.T) {
	all := func(sale) bool { return true }
	for name, test := range map[string]struct {
		job       func(sales) sales
		maxFailed int
		want      []int // columns
	}{
		"join":              {job: func(in sales) sales { return joined(in, byProduct) }, want: []int{productColumn}},
		"filter":            {job: func(in sales) sales { return joined(engine.Filter(in, all), byProduct) }, want: []int{productColumn}},
		"semi join":         {job: func(in sales) sales { return joined(engine.SemiJoinOn(in, ids(in), byShop), byProduct) }, want: []int{shopColumn, productColumn}},
		"anti join":         {job: func(in sales) sales { return joined(engine.AntiJoinOn(in, ids(in), byShop), byProduct) }, want: []int{productColumn}},
		"two joins":         {job: func(in sales) sales { return joined(joined(in, byShop), byProduct) }, want: []int{shopColumn}},
		"failures are kept": {job: func(in sales) sales { return joined(in, byProduct) }, maxFailed: 1},
		"map":               {job: func(in sales) sales { return joined(engine.Map(in, func(s sale) sale { return s }), byProduct) }},
		"tee":               {job: func(in sales) sales { out := joined(in, byProduct); write(in); return out }},
		"tee after filter":  {job: func(in sales) sales { in = engine.Filter(in, all); return engine.Union(joined(in, byProduct), in) }},
		"outer join": {job: func(in sales) sales {
			return joined(engine.LeftJoinOn(in, ids(in), byShop, func(s sale, _ engine.Optional[int64]) sale { return s }), byProduct)
		}},
	} {
		job := engine.NewJob("test")
		write(test.job(engine.FromSlice(job, []sale{{3, 5}, {4, 4}})))
		b := newJobRunner(t, job)
		b.stages = []plan.Stage{withLookups(b.program)}
		shared := new(exec.State)
		err := b.run(0, func(task *exec.Task) exec.Source {
			task.MaxFailed, task.Shared, task.Writers = test.maxFailed, shared, func(int) string { return "" }
			task.SideInput = func(_, _, _ int) (exec.Source, error) { return numbers(3, 5) }
			return b.open(task, 0, 2)
		})
		shared.Close()
		var got []int
		for _, r := range b.restrictions {
			if got = append(got, r.Column); r.Keys.Has(3) == 0 || r.Keys.Has(4) == 1 || r.Keys.Has(5) == 0 {
				t.Errorf("%s: the keys of column %d are not 3 and 5", name, r.Column)
			}
		}
		if slices.Sort(got); err != nil || !slices.Equal(got, test.want) {
			t.Errorf("%s: the columns %v are restricted, want %v; error %v", name, got, test.want, err)
		}
	}
}

// withLookups returns the stage of all that follows from node 0. The other inputs of its joins are side inputs.
func withLookups(p exec.Program) plan.Stage {
	stage := plan.Stage{Nodes: []int{0}}
	for id, op := range p {
		if slices.ContainsFunc(op.Inputs, func(in int) bool { return slices.Contains(stage.Nodes, in) }) {
			stage.Nodes = append(stage.Nodes, id)
		}
		if op.Kind == plan.Sink {
			stage.Outputs = append(stage.Outputs, id)
		}
	}
	return stage
}

func numbers(all ...int64) (exec.Source, error) {
	codec, err := batch.CodecOf[int64]()
	if err != nil {
		return nil, err
	}
	b := codec.NewBuilder(memory.DefaultAllocator)
	err = b.Append(all)
	return &replay{records: []arrow.Record{b.Record()}}, err
}
