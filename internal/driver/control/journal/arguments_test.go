package journal

import (
	"strings"
	"testing"
)

func TestShownArguments(t *testing.T) {
	for args, want := range map[string]string{ // | separates arguments; an empty result means no change
		"--input|s3://b/key=1/part-?.csv|--max-tokens|5|--sort-key|id|--token-file=/t|--author|ann@example.com": "",
		"abfss://box@account/a|https://auth.example.com:8443/a|--since|2026-01-01T10:00:00Z":                    "",

		"--password|-x|-apiKey=x|--n|1":                "--password|***|-apiKey=***|--n|1",
		"--no-auth|--token|x|y":                        "--no-auth|***|***|y",
		"--db=postgres://ann:p@s/s?@db/shop":           "--db=postgres://ann:***@db/shop",
		"redis://:x@db|ann:x@tcp(db)/shop":             "redis://:***@db|ann:***@tcp(db)/shop",
		"postgres://db:5432/shop?password=x@y":         "postgres://db:***",
		"--db=password = 'x y' host=db|Uid=a;Pwd=x":    "--db=password = ***|Uid=a;Pwd=***",
		"https://x@host/a|https://host/a?sv=1&s=x":     "https://***@host/a|https://host/a?***",
		"https://ann:x?y@host/a":                       "https://***",
		`X-Api-Key: x|{"client_secret": "x"}|Bearer x`: `X-Api-Key: ***|{"client_secret": ***|Bearer ***`,
		"--env=HF_TOKEN=x|sk-abcdefghijklmnopqrstuvw":  "--env=HF_TOKEN=***|sk-***",
		"a|" + strings.Repeat("b", 1<<20) + "|c":       "a|… and 2 more",

		"--authHeader|x|--apiKeyValue=x|--maxTokens|5": "--authHeader|***|--apiKeyValue=***|--maxTokens|5",
		"--cmd=score --token x|LOGIN PASSWORD 'x'":     "--cmd=score --token ***|LOGIN PASSWORD ***",
		`{\"password\":\"x\"}|db[password]=x`:          `{\"password\":***|db[password]=***`,
		"-u|ann:x|--proxy-user=ann:x|--user|ann":       "-u|ann:***|--proxy-user=ann:***|--user|ann",
		"https://hooks.slack.com/services/T/B/x":       "https://hooks.slack.com/***",
		"https://discord.com/api/webhooks/1/x":         "https://discord.com/api/webhooks/***",
		"nats://x@host|Basic YW5uOnh4eHg=":             "nats://***@host|Basic ***",
		"-----BEGIN PRIVATE KEY-----\nx=":              "-----BEGIN PRIVATE KEY-----***",
		"AIzaabcdefghijklmnopqrstuvw":                  "AIza***",
		"the key of a basic sort|--user|ann|db:5432":   "",
	} {
		if want == "" {
			want = args
		}
		if got := strings.Join(shownArguments(strings.Split(args, "|")), "|"); got != want {
			t.Errorf("%.100s is shown as %.100s, want %s", args, got, want)
		}
	}
}

// FuzzShownArguments checks that no text around a password reveals it.
func FuzzShownArguments(f *testing.F) {
	f.Add("https://a:b", "@c?d")
	f.Fuzz(func(t *testing.T, before, after string) {
		const secret = "§§"
		shown := strings.Join(shownArguments([]string{before, "--password", secret, before + " password=" + secret + after}), " ")
		if !strings.Contains(before, secret) && strings.Contains(shown, secret) {
			t.Error(shown)
		}
	})
}
