// Package layers checks what may import what. ARCHITECTURE.md gives the reasons.
package layers

// layers lists the layers from the bottom up. A package belongs to the layer that has its nearest directory, so a new
// package needs no entry. It may import its own layer, base, and the layers and /directories in the last column.
// Tests may import anything.
var layers = []layer{
	{"base", "fault internal/text internal/diag/tally", ""},
	{"system", "internal/sys internal/auth internal/coord internal/diag", ""},
	{"data", "internal/data engine/batch", ""},
	{"runtime", "engine/coro internal/data/budget", ""},
	{"plan", "internal/plan engine/plan", ""},
	{"files", "internal/files", "plan"},
	{"storage", "storage " + fileAccess, "system plan files"},
	{"shuffle", "shuffle", "system data runtime plan"},
	{"exec", "engine/exec", "system data runtime plan"},
	{"operators", "engine/internal", "system data runtime plan exec"},
	{"engine", "engine", "data runtime plan exec operators"},
	{"connector", "connector", "system data runtime plan exec engine"},
	{"report", "report internal/render", "plan /internal/diag"},
	{"commit", "internal/commit", "system data plan files storage exec report"},
	{"format", "format internal/probe", "system data runtime plan files storage exec engine connector /internal/commit/dirstore"},
	{"attempt", "worker/attempt worker/internal", "system data runtime plan files storage shuffle exec /internal/commit/checkpoint"},
	{"state", "master/state master/schedule master/view master/journal", "system plan report"},
	{"control", "internal/control", "system plan report state"},
	{"api", "api", "system plan report"},
	{"serve", "serve", "system"},
	{"plugins", ". plugins", "system"},
	{"submit", "internal/submit client", "system plan storage /engine$ report api plugins"},
	{"local", "local", "system data runtime plan storage shuffle exec engine report commit attempt state control /internal/submit/rerun"},
	{"worker", "worker", "system runtime plan storage shuffle exec engine report commit attempt api serve plugins /internal/submit/jobfiles /internal/submit/describe"},
	{"master", "master dashboard", "system plan report state control api serve plugins"},
	{"libraries", "engine/graph engine/minhash connector/postgres connector/connectortest", "/engine$ /internal/data/batch$ /connector$ /local$"},
	{"programs", "cmd examples bench test packaging tools", "*"},
}

// bans narrows the layers. A path includes those below it unless it ends in $, and a later -path is an exception.
var bans = []ban{
	// Determinism.
	{"decisions are pure", pure, "net os io/fs sync math/rand crypto/rand golang.org/x/sync " + impure},
	{"a simulation follows from its seed", "test/sim", "net os sync " + impure + " -fletch/master/journal"},
	{"plans are pure", "internal/plan engine/plan", "net os"},
	{"it has no dependencies", "fault$ internal/coord/outcome internal/coord/ratelimit internal/data/layout " + oracle, "fletch"},
	{"the leader plans in planlog", "* " + planners, "fletch/internal/plan/planner"},
	{"masters use internal/plan", "master internal/control api", "fletch/engine/plan$"},
	{"the state never plans", "master/state master/replica", "fletch/internal/control"},

	// Separation of duties.
	{"masters never see a record", "master internal/control", "github.com/apache/arrow"},
	{"cmd/internal/open opens plugins", "* -cmd/internal/open", "plugin"},
	{"only the command line compiles jobs", "* -plugins -cmd -bench -test", "fletch/plugins/build fletch/plugins/source"},
	{"pass a Config and return errors", "* -cmd -bench/cmd", "log$ github.com/urfave/cli"},
	{"only tests use it", "* -test", "fletch/engine/internal/operator/optest fletch/internal/sys/vfs/memfs fletch/internal/plan/plantest"},
	{"only tests use it", "* -test", "fletch/internal/sys/vfs/hookfs"},

	// A job links only what it uses.
	{"every job links it", "local shuffle$ storage$ worker/internal " + fileAccess + " -internal/files/object " + ofStores,
		"net google.golang.org/grpc github.com/hashicorp/raft"},
	{"it links TLS", inEveryJob, "fletch/internal/auth/trust fletch/internal/auth/catalogcreds fletch/internal/sys/kube"},
	{optional, "client internal worker/internal " + ofStores, stores + " fletch/shuffle"},
	{optional, "engine connector/postgres", "fletch/local"},
	{optional, "* -engine/agg/sketch " + jobs, "fletch/engine/agg/sketch github.com/axiomhq github.com/DataDog"},
	{optional, "* -connector/postgres " + jobs, "fletch/connector/postgres github.com/jackc"},
	{optional, "* -format/iceberg -bench", "github.com/twmb/avro"},
	{optional, "* " + tableUsers, "fletch/format/iceberg fletch/format/delta fletch/format/internal/table github.com/RoaringBitmap"},
}

const (
	optional = "only the jobs that use it may link it"

	jobs   = "-examples -bench"
	oracle = "test/runsim/internal/oracle" // it must share no mistake with the code that it judges, nor may its tests
	pure   = "master/state master/schedule master/lead internal/control/planlog internal/diag/tally internal/diag/vote"

	// Every job links the protocol of stores, because it also commits outputs on file systems.
	stores = `fletch/storage -fletch/storage$ fletch/internal/files/storagetest
		fletch/internal/files/object -fletch/internal/files/object$ -fletch/internal/files/object/retry`
	// ofStores are the exceptions that only the stores and tests link.
	ofStores = "-internal/files/object/transport -internal/files/object/objecttest -internal/files/storagetest"

	// fileAccess are the packages of internal/files that touch files. The others only encode and decide.
	fileAccess = `internal/files/localfs internal/files/tempdir internal/files/provider internal/files/pathname
		internal/files/content internal/files/glob internal/files/tablecheck internal/files/listing internal/files/jobinput
		internal/files/partfile internal/files/dirmerge internal/files/leases internal/files/publish
		internal/files/object internal/files/storagetest`

	inEveryJob = "engine local shuffle$ storage$ worker/attempt worker/internal internal " + ofStores

	impure = `fletch -fletch/fault -fletch/api -fletch/internal/text -fletch/internal/plan -fletch/internal/control/planlog
		-fletch/master/state -fletch/master/schedule -fletch/master/lead -fletch/master/view
		-fletch/internal/coord/outcome -fletch/internal/coord/ratelimit -fletch/internal/diag/outage -fletch/internal/diag/tally
		-fletch/internal/diag/vote`

	planners = `-internal/plan -internal/control/planlog -internal/commit/steps -local -worker/attempt -bench`

	tableUsers = jobs + ` -format/iceberg -format/delta -format/internal/table -format/internal/tablesink
		-cmd/fletch/internal/inspect -test/tables -test/runsim`
)
