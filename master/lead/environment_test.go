package lead

import (
	"errors"
	"strings"
	"testing"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

func TestSecretsGoToConfinedWorkers(t *testing.T) {
	for _, able := range []*api.Hello{{Id: "w2", Slots: 1, Confined: true}, {Id: "w2", Slots: 1, UnconfinedSecrets: true}} {
		w := newWorld(t)
		w.environment.Encrypted = [][]byte{{1}}
		w.leader.config.Secrets = func(*state.Job) ([][]byte, error) { return [][]byte{[]byte("KEY=value")}, nil }
		open := w.connect(&api.Hello{Id: "w1", Slots: 8})
		w.submit("a", 4, state.Settings{})
		w.pass(time.Minute)
		if waits := w.leader.Waits("a"); !strings.Contains(waits, "w1: the job has secrets") {
			t.Errorf("the job waits for %q", waits)
		}
		w.finishAll(w.connect(able))
		w.wantSucceeded("a")
		if len(open.told) > 0 {
			t.Error("a worker without a sandbox was told of the job")
		}
		if _, err := w.machine.Apply(state.Reencrypt{Job: "a", Encrypted: [][]byte{{2}}}); err != nil || !w.job("a").Environment.IsZero() {
			t.Errorf("the ended job has %+v (%v)", w.job("a").Environment, err)
		}
	}
}

func TestSecretsThatCannotBeDecrypted(t *testing.T) {
	w := newWorld(t)
	w.environment.Encrypted = [][]byte{{1}}
	w.leader.config.Secrets = func(*state.Job) ([][]byte, error) { return nil, errors.New("the key is gone") }
	p := w.connect(&api.Hello{Id: "w1", Slots: 2, Confined: true})
	w.submit("a", 4, state.Settings{})
	w.pass(time.Minute)
	if j := w.job("a"); j.Status != state.Failed || j.Failure.Message != "the key is gone" || len(p.started) > 0 || !j.Environment.IsZero() {
		t.Errorf("the job is %v: %v; %d attempts were started", j.Status, j.Err(), len(p.started))
	}
}
