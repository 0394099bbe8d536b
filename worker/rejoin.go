package worker

import (
	"errors"
	"time"
)

// maxFormer limits how many former incarnations a worker remembers.
const maxFormer = 16

// rejoin prepares the worker for masters that do not know it. Its next Hello names the incarnation that it has given up, so that the old masters
// refuse it if they return.
func (l *link) rejoin(master string) {
	l.agent.config.Log.Warn("the masters were rebuilt or restored: dropping all jobs, and joining the new cluster", "master", master)
	if former, ok := ask(l.agent, l.agent.startOver); ok {
		l.former = append(l.former[max(0, len(l.former)+1-maxFormer):], former)
	}
}

var errEarlierTerm = errors.New("it leads an earlier term")

// refuseEarlierTerm handles a leader whose term is over. A deposed leader soon steps down. If it does not, the masters' directories were rolled
// back. Starting over is safe either way, because only a real leader can register a new incarnation.
func (l *link) refuseEarlierTerm(master string, why error) {
	config := &l.agent.config
	if l.behind.IsZero() {
		l.behind = time.Now()
		config.Log.Warn("refused a leader", "master", master, "error", why)
	} else if time.Since(l.behind) >= config.waits.deposed {
		config.Log.Warn("the masters have returned to an earlier state: dropping all jobs, and joining them again", "master", master)
		ask(l.agent, l.agent.startOver) // not a former incarnation: these masters know it, and would refuse the worker
	}
}

// startOver drops everything that came from the old masters, and returns the incarnation that they knew. Unlike after the end of an epoch, ended
// attempts are not reported: their epoch may be a current one in the new cluster.
func (a *agent) startOver() (former string) {
	a.dropJobs()
	a.outcomes, a.term, a.epoch, a.epochs = outcomes{}, 0, 0, nil
	former, a.incarnation = a.incarnation, lowerText()
	return former
}
