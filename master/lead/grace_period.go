package lead

import "time"

// maxGracePeriod limits how long the jobs wait if a worker was lost together with the previous leader.
const maxGracePeriod = 2 * time.Second

// gracePeriod is the beginning of a term, in which the leader starts no attempts and waits for the workers to report what
// they run. Running attempts are not replicated, so a task that seems idle may be running on a worker that has not
// connected to this leader yet. If the leader started it elsewhere, it would run twice.
//
// The period is counted in ticks. A leader that stalls misses ticks, so it still gives the workers their time afterwards.
type gracePeriod struct {
	awaited   map[string]bool // the workers that have not connected and are not lost, by ID
	ticksLeft int
	informed  bool // it is over, and the scheduler has seen the jobs
}

func newGracePeriod() gracePeriod {
	return gracePeriod{awaited: map[string]bool{}, ticksLeft: int(maxGracePeriod / TickInterval)}
}

// graceOver reports whether attempts may be started.
func (g *gracePeriod) graceOver() bool {
	return len(g.awaited) == 0 || g.ticksLeft == 0
}

// Informed reports whether the leader knows what runs and what waits. Until then, its demand is too low.
func (l *Coordinator) Informed() bool { return l.informed }
