package client

import (
	"encoding/json"
	"strings"
	"testing"

	"fletch/internal/cluster/api"
)

func TestLabelsInJSON(t *testing.T) {
	s, _ := statusOf(&api.StatusReply{Workers: []*api.Worker{{Labels: []string{"a100", "gpu"}}}})
	text, _ := json.Marshal(s.Workers[0])
	var read Worker
	if err := json.Unmarshal(text, &read); err != nil || read != s.Workers[0] || !strings.Contains(string(text), `"labels":["a100","gpu"]`) {
		t.Errorf("%s is read as %+v, %v", text, read, err)
	}
}
