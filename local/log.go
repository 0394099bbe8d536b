package local

import (
	"io"
	"log/slog"

	"fletch/internal/base/auth/mask"
	"fletch/internal/base/text/logtext"
	"fletch/internal/base/text/terminal"
)

// mainLog returns the logger of Main, which writes to w without the job's secrets.
func (c Config) mainLog(w io.Writer) *slog.Logger {
	options := &slog.HandlerOptions{Level: c.LogLevel}
	if c.LogLevel == nil && c.Quiet {
		options.Level = slog.LevelWarn
	}
	if c.JSON {
		options.ReplaceAttr = logtext.KeepStringers
		return slog.New(slog.NewJSONHandler(maskedJSON{terminal.JSON(w)}, options))
	}
	return slog.New(slog.NewTextHandler(mask.Own().Writer(w), options))
}

// maskedJSON masks the secrets in JSON values. Each call of Write must have a whole one, as those of slog do.
type maskedJSON struct{ to io.Writer }

func (m maskedJSON) Write(p []byte) (int, error) {
	_, err := io.WriteString(m.to, mask.Own().JSON(string(p)))
	return len(p), err
}
