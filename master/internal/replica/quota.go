package replica

import (
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// QuotaMessage returns the message for the settings of a user.
func QuotaMessage(user string, s state.QuotaSettings) *api.Quota {
	return &api.Quota{
		User: api.Text(user), Weight: s.Weight, MaxPriority: s.MaxPriority, MaxJobs: s.MaxJobs, MaxSlots: s.MaxSlots,
		MaxUploadBytes: s.MaxUploadBytes, MaxDiskBytes: s.MaxDiskBytes,
	}
}

// QuotaSettings returns the settings in a message.
func QuotaSettings(m *api.Quota) state.QuotaSettings {
	if m == nil {
		return state.QuotaSettings{}
	}
	return state.QuotaSettings{
		Weight: m.Weight, MaxPriority: m.MaxPriority, MaxJobs: m.MaxJobs, MaxSlots: m.MaxSlots, MaxUploadBytes: m.MaxUploadBytes, MaxDiskBytes: m.MaxDiskBytes,
	}
}
