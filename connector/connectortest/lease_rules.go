package connectortest

import (
	"context"
	"time"

	"fletch/connector"
)

func leaseRules[T, R any]() []rule[*sinkJob[T, R]] {
	type job = sinkJob[T, R]
	return []rule[*job]{
		{"Renew", "What a job has staged stays while its lease lasts, and Renew may overlap with its other calls. Let Begin remove only what has " +
			"not been renewed for a whole term.", func(j *job) {
			j.do("Begin", j.begin)
			j.do("Renew", j.renew(lasting))
			j.win()
			j.do("Renew during Write", j.renew(lasting), j.write(j.spare, nil))
			j.visit()
			j.do("Renew during Commit", j.renew(lasting), j.commit)
			j.finish()
		}},
		{"stale Renew", "A process that was cut off may call Renew after Cleanup, which must create nothing. Update the lease only if it exists.",
			func(j *job) {
				j.stage()
				j.do("Renew", j.renew(lasting))
				j.clean()
				for _, lease := range []connector.Lease{lasting, {Term: time.Hour, Decided: true}} {
					j.call(j.t.Context(), "a stale Renew", j.renew(lease))
					j.nothingStaged("a stale Renew")
				}
			}},
		{"decided commit", "Once a lease was Decided, only Cleanup removes what the job has staged. Store that flag, let no later Renew or Begin " +
			"reset it, and check it before you remove anything.", func(j *job) {
			j.stage()
			j.do("Renew", j.renew(connector.Lease{Term: expired.Term, Decided: true}))
			j.visit()
			j.do("a late Begin", j.begin)
			j.do("a late Renew", j.renew(expired))
			j.visit()
			j.finish()
		}},
		{"expired lease", "A job whose lease has expired may only be frozen, and then commits all records or none. Remove its data as Cleanup " +
			"does, and let Commit check all receipts.", func(j *job) {
			j.stage()
			j.do("Renew", j.renew(expired))
			j.visit()
			j.call(j.t.Context(), "a late Renew", j.renew(lasting))
			if j.call(j.t.Context(), "Commit", j.commit)[0] == nil {
				j.expect("after a Commit whose lease had expired has returned nil", bagOf(j.tasks...))
			} else {
				j.expect("after a Commit whose lease had expired has failed", bag{})
			}
			j.clean()
		}},
	}
}

// The terms of these leases let no rule depend on a clock.
var lasting, expired = connector.Lease{Term: time.Hour}, connector.Lease{Term: time.Nanosecond}

func (j *sinkJob[T, R]) renew(lease connector.Lease) step[T, R] {
	return func(ctx context.Context, s connector.Sink[T, R]) error { return s.Renew(ctx, j.id, lease) }
}

// visit lets another job begin and fail, so that it removes what it takes for dead.
func (j *sinkJob[T, R]) visit() {
	other := j.other()
	j.unchanged("another job's Begin, Renew or Cleanup", func() {
		j.do("another job's Begin", other.begin)
		j.do("another job's Renew", other.renew(lasting))
		j.do("another job's Cleanup", other.cleanup)
	})
}
