package logtext

import (
	"errors"
	"log/slog"
	"testing"
	"time"
)

type password string

func (password) String() string { return "***" }

func TestStringersHideTheirValues(t *testing.T) {
	type login struct {
		User     string
		Password password
	}
	var got Record
	log := slog.New(New(slog.LevelInfo, func(r Record) { got = r }))
	log.With("first", password("secret")).Info("", "login", &login{"ann", "secret"},
		"map", map[string]any{"key": password("secret")}, "err", errors.New("no"), "times", []time.Time{time.Unix(0, 0).UTC()})
	const want = `{"first":"***","login":"&{User:ann Password:***}","map":"map[key:***]","err":"no",` +
		`"times":["1970-01-01T00:00:00Z"]}`
	if got.Attrs != want {
		t.Errorf("the attributes are\n%s, want\n%s", got.Attrs, want)
	}
}
