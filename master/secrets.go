package master

import (
	"bytes"
	"context"
	"time"

	"fletch/api"
	"fletch/fault"
	"fletch/master/state"
)

// The replicated state has the secrets of a job only sealed with the cluster's keys. The leader unseals them for workers. When a rotation adds a
// key, it seals them again.

// environmentOf checks what a submitter gives to a job, and returns it as it is replicated.
func (l *leader) environmentOf(ctx context.Context, r *api.SubmitRequest) (env state.Environment, err error) {
	given := r.GetEnvironment()
	if err = r.CheckEnvironment(); err == nil && len(given.GetSecrets()) > 0 {
		env.Sealed, err = l.config.Credentials.Seal(r.GetId(), bytes.Join(given.GetSecrets(), separator))
	}
	if err != nil {
		return env, fault.WithClass(fault.Permanent, err)
	}
	for _, variable := range given.GetVariables() {
		env.Variables = append(env.Variables, string(variable))
	}
	if env.Files = given.GetFiles(); env.Files != "" {
		err = l.ensureOnQuorum(ctx, env.Files)
	}
	return env, err
}

// separator is between a job's secrets when they are sealed. No variable can contain it.
var separator = []byte{0}

// secretsOf returns a job's secrets, each as NAME=value.
func (l *leader) secretsOf(j *state.Job) ([][]byte, error) {
	secrets, _, err := l.unseal(j)
	return bytes.Split(secrets, separator), err
}

// unseal returns a job's secrets, and whether they are sealed with all of the cluster's keys. The leader remembers them, because it may get
// all steps of a rotation at once.
func (l *leader) unseal(j *state.Job) (secrets []byte, current bool, err error) {
	secrets, current, err = l.config.Credentials.Unseal(j.ID, j.Environment.Sealed)
	if known, ok := l.secrets[j.ID]; ok {
		return known, current, nil
	}
	if err == nil {
		l.secrets[j.ID] = secrets
	}
	return secrets, current, err
}

// resealSecrets seals the secrets of jobs again if the cluster has a new key, and forgets those that no job needs any more.
func (l *leader) resealSecrets() {
	var active []*state.Job
	l.Read(func(s *state.Machine) { active = append(s.Active(), s.Leftovers()...) })
	needed := map[string][]byte{}
	for _, j := range active {
		if len(j.Environment.Sealed) == 0 {
			continue
		}
		secrets, current, err := l.unseal(j)
		if err != nil {
			continue // the job fails if another worker needs them
		}
		if needed[j.ID] = secrets; current || l.resealing[j.ID] {
			continue
		}
		if sealed, err := l.config.Credentials.Seal(j.ID, secrets); err == nil {
			l.resealing[j.ID] = true
			l.Propose(state.Reseal{Job: j.ID, Sealed: sealed}, func(time.Time, state.Outcome, error) { delete(l.resealing, j.ID) })
		}
	}
	l.secrets = needed
}
