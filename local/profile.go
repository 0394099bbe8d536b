package local

import (
	"errors"
	"os"

	"fletch/fault"
	"fletch/worker/attempt"
)

// startProfile starts the profile of Config.Profile, if that is set. stop writes it. A profile that can't be written by then does not
// fail the job.
func startProfile(config Config) (stop func(), err error) {
	if config.Profile == "" {
		return func() {}, nil
	}
	profile, err := attempt.StartProfile()
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	file, err := os.Create(config.Profile)
	if err != nil {
		profile()
		return nil, fault.Permanentf("create the job's profile: %w", err)
	}
	return func() {
		_, err := file.Write(profile())
		if err := errors.Join(err, file.Close()); err != nil {
			config.Log.Warn("could not write the job's profile", "error", err)
		}
	}, nil
}
