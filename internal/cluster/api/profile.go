package api

// CPU profiles travel as the lines of a second log of their job. Workers keep it, and masters only pass it on.
// A profile is one gzip member. A line of the level WARN says why something is missing.
const (
	// MaxProfileBytes is the maximum size of an executor's profile, which is compressed.
	MaxProfileBytes = 8 << 20
	// ProfileBegun is the level of a line that says that an executor was asked for a profile.
	ProfileBegun = "begun"
	// ProfileData is the level of a line whose text is the next portion of a profile, in base64.
	ProfileData = "piece"
)
