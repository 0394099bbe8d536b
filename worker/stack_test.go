package worker

import (
	"net/http"
	"strings"
	"testing"

	"fletch/internal/base/auth/mask"
	"fletch/internal/cluster/api"
)

func TestNoStack(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.connected()
	s.job("words", b.plugin, "ok", "wait")
	s.start("words", "words_0", 0)
	s.running("words_0")
	for _, path := range []string{"words/stack?attempt=words_1", "other/stack?attempt=words_0"} {
		if status, text := b.get("/v1/jobs/" + path); status != http.StatusConflict || text != errNoStack.Error()+"\n" {
			t.Errorf("%s: %d %s", path, status, text)
		}
	}
}

func TestStacksStoresAndTalliesAreMasked(t *testing.T) {
	const secret = "correct-horse"
	env := jobEnvironment{mask: mask.New([]string{"KEY=" + secret})}
	for _, m := range []*api.ExecutorMessage{
		{Message: &api.ExecutorMessage_Stack{Stack: &api.Stack{Text: secret}}},
		{Message: &api.ExecutorMessage_Traffic{Traffic: &api.TrafficReport{Stores: []*api.StoreStatus{{Store: "https://" + secret, Answer: secret}}}}},
		{Message: &api.ExecutorMessage_Ended{Ended: &api.AttemptEnded{
			Result: &api.Result{Tallies: []*api.Tally{{Topics: secret, Text: secret}}},
		}}},
	} {
		if env.maskMessage(m); strings.Contains(m.String(), secret) {
			t.Errorf("the secret is in %v", m)
		}
	}
}
