package master

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/auth/secretargs"
	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// The replicated state has the secrets of a job only encrypted with the cluster's keys. The leader decrypts them for workers. When a rotation adds a
// key, it encrypts them again.

// environmentOf checks what a submitter gives to a job, and returns it as it is replicated.
func (l *leader) environmentOf(ctx context.Context, r *api.SubmitRequest) (env state.Environment, err error) {
	given := r.GetEnvironment()
	if err = r.CheckEnvironment(); err == nil {
		env, err = l.encrypt(r)
	}
	if err != nil {
		return env, fault.WithClass(fault.Permanent, err)
	}
	env.Variables = api.Strings(given.GetVariables())
	if env.Files = given.GetFiles(); env.Files != "" {
		err = l.ensureOnQuorum(ctx, env.Files)
	}
	return env, err
}

// encrypt returns an environment with a job's secrets, and with its real arguments if the stored ones are masked.
func (l *leader) encrypt(r *api.SubmitRequest) (env state.Environment, err error) {
	secrets := r.GetEnvironment().GetSecrets()
	if !slices.Equal(secretargs.Mask(r.GetArgs()), r.GetArgs()) {
		args, _ := json.Marshal(r.GetArgs()) //nolint:errcheck // strings can't fail
		env.OnlyArgs = len(secrets) == 0
		secrets = append(slices.Clip(secrets), args)
	}
	if len(secrets) == 0 {
		return env, nil
	}
	env.Encrypted, err = l.config.Credentials.Encrypt(r.GetId(), bytes.Join(secrets, separator))
	if errors.Is(err, trust.ErrOpen) && env.OnlyArgs { // anybody can join such a cluster as a worker, and get them
		return state.Environment{Args: r.GetArgs()}, nil
	}
	return env, err
}

// separator is between a job's secrets when they are encrypted. No variable can contain it.
var separator = []byte{0}

// secretsOf is lead.Config.Secrets.
func (l *leader) secretsOf(j *state.Job) ([][]byte, error) {
	secrets, _, err := l.decrypt(j)
	return bytes.Split(secrets, separator), err
}

// decrypt returns a job's secrets, and whether they are encrypted with all of the cluster's keys. The leader remembers them, because it may get
// all steps of a rotation at once.
func (l *leader) decrypt(j *state.Job) (secrets []byte, current bool, err error) {
	secrets, current, err = l.config.Credentials.Decrypt(j.ID, j.Environment.Encrypted)
	if known, ok := l.secrets[j.ID]; ok {
		return known, current, nil
	}
	if err == nil {
		l.secrets[j.ID] = secrets
	}
	return secrets, current, err
}

// reencryptSecrets encrypts the secrets of jobs again if the cluster has a new key, and forgets those that no job needs any more.
func (l *leader) reencryptSecrets() {
	needed := map[string][]byte{}
	for _, j := range l.liveJobs() {
		if len(j.Environment.Encrypted) == 0 {
			continue
		}
		secrets, current, err := l.decrypt(j)
		if err != nil {
			continue // the job fails if another worker needs them
		}
		if needed[j.ID] = secrets; current || l.reencrypting[j.ID] {
			continue
		}
		if encrypted, err := l.config.Credentials.Encrypt(j.ID, secrets); err == nil {
			l.reencrypting[j.ID] = true
			l.Propose(state.Reencrypt{Job: j.ID, Encrypted: encrypted}, func(time.Time, state.Outcome, error) { delete(l.reencrypting, j.ID) })
		}
	}
	l.secrets = needed
}
