//go:build !race

package getter

const raceDetector = false
