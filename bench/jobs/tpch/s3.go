//go:build s3

package main

import _ "fletch/storage/s3" // only the benchmark of a store pays for linking and starting its client
