package connector_test

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"fletch/connector"
)

type Order struct {
	ID   int64
	Item string
}

// Page is a split: a file with a JSON array of orders, as Plan has seen it.
type Page struct {
	Name string
	Sum  [sha256.Size]byte
}

func OrderSource(dir string) connector.Source[Order, Page] {
	return connector.Source[Order, Page]{
		Name: "orders in " + dir,
		Plan: func(context.Context) (splits []connector.Split[Page], err error) {
			files, err := os.ReadDir(dir)
			if err != nil {
				return nil, err
			}
			for _, f := range files {
				data, err := os.ReadFile(filepath.Join(dir, f.Name()))
				if err != nil {
					return nil, err
				}
				splits = append(splits, connector.Split[Page]{Value: Page{f.Name(), sha256.Sum256(data)}, Bytes: int64(len(data))})
			}
			return splits, nil
		},
		Read: func(ctx context.Context, page Page, emit func(Order) error) error {
			data, err := os.ReadFile(filepath.Join(dir, page.Name))
			if errors.Is(err, fs.ErrNotExist) || err == nil && sha256.Sum256(data) != page.Sum {
				return fmt.Errorf("%s has changed: %w", page.Name, connector.ErrPlanLost)
			} else if err != nil {
				return err
			}
			var orders []Order
			if err := json.Unmarshal(data, &orders); err != nil {
				return connector.Permanent(fmt.Errorf("%s: %w", page.Name, err))
			}
			for _, order := range orders {
				if err := errors.Join(ctx.Err(), emit(order)); err != nil {
					return err
				}
			}
			return nil
		},
	}
}
