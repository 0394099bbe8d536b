package exec_test

import (
	"context"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/engine/exec"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/plan"
)

type closer func()

func (c closer) Close() { c() }

// TestRelease runs scripts in which +N and -N begin and end an attempt at a stage, and "open" and "closed" check the resource.
func TestRelease(t *testing.T) {
	stages := []plan.Stage{
		{Root: 0, Sampled: true}, {Root: 1, Parents: []int{0}}, {Root: 0, Parents: []int{1}}, {Root: 3, Parents: []int{2}},
		{Root: 4, Loop: 4, Parents: []int{3}}, {Root: 5, Loop: 4, Parents: []int{4}}, {Root: 6, Parents: []int{5}}, {Root: 7},
	}
	for name, script := range map[string]string{
		"downstream":        "+2 get -2 open +2 -2 open +3 closed get open -3 +6 closed",
		"idle":              "+2 get wait open -2 +7 open wait closed",
		"sample":            "+0 get -0 +1 open -1 +2 open -2 +3 closed",
		"loop":              "+4 get -4 +5 open -5 +4 open -4 +6 closed",
		"second user":       "+2 get +7 get -2 +3 wait open -7 wait closed",
		"late attempt":      "+2 get +3 open -2 wait closed",
		"step before tasks": "get +2 -2 +3 wait open",
		"step after tasks":  "+2 get -2 get wait open",
		"kept by another":   "+2 get keep -2 +3 wait open",
	} {
		synctest.Test(t, func(t *testing.T) {
			program, open, left := exec.Program{{Resources: new(exec.Resources)}}, int64(0), int64(0)
			var ledger budget.Ledger
			ledger.SetTotal(1<<30, func(engine, _ int64) { left = engine })
			r := &exec.Resource{Owner: program[0].Resources, Bytes: 100, Open: func(context.Context) (any, error) {
				open++
				return closer(func() { open-- }), nil
			}}
			keeper := &exec.Resource{Owner: r.Owner, Open: func(ctx context.Context) (any, error) {
				_, err := r.Get(ctx)
				return nil, err
			}}
			end, leave := program.Begin(), map[int]func(){}
			for i, word := range strings.Fields(script + " end closed") {
				switch stage, _ := strconv.Atoi(word[1:]); {
				case word[0] == '+':
					leave[stage] = program.Enter(stages, stage, &ledger)
				case word[0] == '-':
					leave[stage]()
				case word == "get":
					r.Get(t.Context())
				case word == "keep":
					keeper.Get(t.Context())
				case word == "wait":
					time.Sleep(time.Minute)
				case word == "end":
					end(time.Minute)
				case open != map[string]int64{"open": 1}[word] || left != 1<<30-100*open:
					t.Errorf("%s, word %d: open %d times, with %d bytes", name, i, open, 1<<30-left)
				}
				synctest.Wait()
			}
		})
	}
}
