// Command pool does the work of the example enrich as a Go programmer would by hand: with a pool of goroutines that keep their connections,
// and in memory. It neither saves results nor retries.
package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

func main() {
	input := flag.String("input", "", "text file with one item on each line")
	template := flag.String("url", "", "the URL to get, with {} in place of the line")
	concurrency := flag.Int("concurrency", 16, "the most requests at a time")
	output := flag.String("output", "", "file for the lines with their responses")
	flag.Parse()
	if err := enrich(*input, *template, *concurrency, *output); err != nil {
		log.Fatal(err)
	}
}

func enrich(input, template string, concurrency int, output string) error {
	text, err := os.ReadFile(input)
	if err != nil {
		return err
	}
	lines := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	results := make([][]byte, len(lines))
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: concurrency}}
	group, ctx := errgroup.WithContext(context.Background())
	var taken atomic.Int64
	for range min(concurrency, len(lines)) {
		group.Go(func() (err error) {
			for i := taken.Add(1) - 1; i < int64(len(lines)) && err == nil; i = taken.Add(1) - 1 {
				results[i], err = get(ctx, client, template, lines[i])
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	file, err := os.Create(output)
	if err != nil {
		return err
	}
	_, err = file.Write(bytes.Join(results, nil))
	return errors.Join(err, file.Sync(), file.Close())
}

type result struct {
	Line string `json:"line"`
	Body string `json:"body"`
}

// get returns the line of the output for a line of the input.
func get(ctx context.Context, client *http.Client, template, line string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.ReplaceAll(template, "{}", url.QueryEscape(line)), nil)
	if err != nil {
		return nil, err
	}
	key := sha256.Sum256([]byte(request.URL.String()))
	request.Header.Set("Idempotency-Key", hex.EncodeToString(key[:16]))
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("get %s: %s", line, response.Status)
	}
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(result{line, string(body)})
	return append(text, '\n'), err
}
