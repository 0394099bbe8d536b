package lead

import (
	"testing"
	"time"

	"fletch/internal/cluster/api"
)

func TestReleasePlan(t *testing.T) {
	w := newWorld(t)
	one := w.workers(performed)[0]
	w.offer(connectors())
	w.connect(&api.Hello{Id: "w2", Mounts: "w1"})
	one.finish(1, nil)
	w.pass(time.Second)
	w.wantSteps("LIST w1, BEGIN w1")
	one.finish(1, nil)
	w.pass(time.Second)
	w.wantSteps("RELEASE w1")

	w.lead() // it knows neither who has planned nor what is released
	w.connect(&api.Hello{Id: "w1", Slots: 2, Epoch: one.epoch, Jobs: []string{"a"}})
	w.connect(&api.Hello{Id: "w2"})
	w.pass(time.Second)
	w.wantSteps("RELEASE w1")
}
