version: "2"

run:
  timeout: 90m # in .ci/run, the linters get processor time only when the tests leave some
  build-tags: [machines, integration, libraries, soak, spark, stores]

linters:
  default: none
  enable:
    - bodyclose
    - copyloopvar
    - depguard
    - durationcheck
    - errcheck
    - errorlint
    - fatcontext
    - forbidigo
    - gocritic
    - godox
    - govet
    - ineffassign
    - intrange
    - misspell
    - modernize
    - nilerr
    - noctx
    - nolintlint
    - revive
    - staticcheck
    - unconvert
    - unparam
    - unused
    - usestdlibvars
    - usetesting
    - wastedassign

  settings:
    # What may import what, after ARCHITECTURE.md. A rule lists the packages of this module that a folder may import and
    # denies the others; what is allowed or denied includes the packages below it. Tests may import more.
    depguard:
      rules:
        everywhere:
          list-mode: lax
          deny:
            - { pkg: io/ioutil, desc: "use io and os" }
            - { pkg: math/rand$, desc: "use math/rand/v2" }
            - { pkg: github.com/pkg/errors, desc: "use errors and fmt.Errorf" }
        below-commands:
          list-mode: lax
          files: ["!**/cmd/**", "!$test"]
          deny:
            - { pkg: log$, desc: "return the error; the top logs it, with log/slog" }
            - { pkg: github.com/urfave/cli, desc: "flags end in cmd: pass a Config" }
        fault:
          list-mode: lax
          files: ["${config-path}/fault/**", "!$test"]
          allow: [fletch/fault]
          deny:
            - { pkg: fletch, desc: "fault imports the standard library alone" }
        oracle:
          list-mode: lax
          files: ["${config-path}/test/runsim/internal/oracle/**"]
          deny:
            - { pkg: fletch, desc: "the oracle must share no mistake with the code that it judges" }
        failpoint:
          list-mode: lax
          files: ["${config-path}/internal/diag/failpoint/**", "!$test"]
          allow: [fletch/internal/sys/flock, fletch/internal/diag/failpoint]
          deny:
            - { pkg: fletch, desc: "whatever may crash passes failpoints: they know nothing of it" }
        outcome:
          list-mode: lax
          files: ["${config-path}/internal/coord/outcome/**", "!$test"]
          deny:
            - { pkg: fletch, desc: "masters link outcome, so it imports the standard library alone" }
        ratelimit:
          list-mode: lax
          files: ["${config-path}/internal/coord/ratelimit/**", "!$test"]
          deny:
            - { pkg: fletch, desc: "ratelimit imports the standard library alone" }
        plan:
          list-mode: lax
          files: ["${config-path}/engine/plan/**", "${config-path}/internal/plan/**", "${config-path}/internal/plan/planner/**", "!$test"]
          allow: [fletch/internal/text/timetext, fletch/internal/text/units, fletch/fault, fletch/engine/plan/where, fletch/internal/plan]
          deny:
            - { pkg: fletch, desc: "plan, batch and coro import neither each other nor what is built on them" }
            - { pkg: "net", desc: "plan is pure" }
            - { pkg: "os", desc: "plan is pure" }
        frozen:
          list-mode: lax
          files: ["${config-path}/internal/plan/planner/frozen/**", "${config-path}/engine/plan/**", "${config-path}/internal/plan/**", "${config-path}/internal/plan/planner/*.go", "!$test"]
          deny:
            - { pkg: fletch/internal/plan/planner/current, desc: "old logs are applied with this code, so it must not depend on today's rules" }
        batch:
          list-mode: lax
          files: ["${config-path}/engine/batch/**", "!$test"]
          allow: [fletch/internal/data/bufpool, fletch/internal/data/convert, fletch/fault, fletch/engine/batch, fletch/engine/internal/layout]
          deny:
            - { pkg: fletch, desc: "plan, batch and coro import neither each other nor what is built on them" }
        coro:
          list-mode: lax
          files: ["${config-path}/engine/coro/**", "!$test"]
          allow: [fletch/fault, fletch/engine/coro]
          deny:
            - { pkg: fletch, desc: "plan, batch and coro import neither each other nor what is built on them" }
        budget:
          list-mode: lax
          files: ["${config-path}/engine/budget/**", "!$test"]
          allow: [fletch/internal/text/units, fletch/fault, fletch/engine/coro, fletch/engine/budget]
          deny:
            - { pkg: fletch, desc: "the accountant knows bytes and coroutines, not what they are for" }
        exec:
          list-mode: lax
          files: ["${config-path}/engine/exec/**", "!$test"]
          allow: [fletch/internal/coord/ratelimit, fletch/internal/diag/warning, fletch/internal/data/keyset, fletch/fault, fletch/engine/plan, fletch/internal/plan$, fletch/engine/batch, fletch/engine/coro, fletch/engine/budget, fletch/engine/internal/layout, fletch/engine/exec, fletch/internal/auth/mask]
          deny:
            - { pkg: fletch, desc: "exec is built on plan, batch, coro and budget alone; worker/attempt plugs the rest in" }
        operators:
          list-mode: lax
          files: ["${config-path}/engine/internal/operator/**", "!$test"]
          allow: [fletch/internal/data/bufpool, fletch/internal/sys/subprocess, fletch/internal/coord/backoff, fletch/internal/coord/ratelimit, fletch/internal/data/keyset, fletch/fault, fletch/engine/plan, fletch/internal/plan$, fletch/engine/batch, fletch/engine/coro, fletch/engine/budget, fletch/engine/internal/layout, fletch/engine/internal/field, fletch/engine/exec, fletch/engine/internal/operator]
          deny:
            - { pkg: fletch, desc: "operators are built on exec and what is below it; package engine declares them" }
        optest:
          list-mode: lax
          files: ["!$test"]
          deny:
            - { pkg: fletch/engine/internal/operator/optest, desc: "only tests import it" }
        engine:
          list-mode: lax
          files: ["${config-path}/engine/*.go", "!$test"]
          allow: [fletch/internal/data/convert, fletch/internal/plan$, fletch/fault, fletch/engine]
          deny:
            - { pkg: fletch, desc: "the engine knows no format, storage, shuffle or cluster; they are built on it or plugged in" }
        layout:
          list-mode: lax
          files: ["${config-path}/engine/internal/layout/**", "!$test"]
          deny:
            - { pkg: fletch, desc: "layout imports the standard library alone" }
        aggregates:
          list-mode: lax
          files: ["${config-path}/engine/agg/**", "${config-path}/engine/internal/**", "!${config-path}/engine/internal/operator/**", "!$test"]
          allow: [fletch/internal/data/convert, fletch/engine/batch, fletch/engine/exec, fletch/engine/internal, fletch/engine/agg$]
          deny:
            - { pkg: fletch, desc: "these describe fields and folds; package engine makes operators of them" }
        libraries:
          list-mode: lax
          files: ["${config-path}/engine/graph/**", "${config-path}/engine/minhash/**", "!$test"]
          allow: [fletch/engine$, fletch/engine/batch$, fletch/engine/graph$]
          deny:
            - { pkg: fletch, desc: "these libraries use only what a job can use" }
        sketches:
          list-mode: lax
          files: ["!${config-path}/engine/agg/sketch/**", "!${config-path}/examples/**", "!${config-path}/bench/**", "!$test"]
          deny:
            - { pkg: fletch/engine/agg/sketch, desc: "only jobs that use sketches link their libraries" }
            - { pkg: github.com/axiomhq/hyperloglog, desc: "only jobs that use sketches link their libraries" }
            - { pkg: github.com/DataDog/sketches-go, desc: "only jobs that use sketches link their libraries" }
        pgx:
          list-mode: lax
          files: ["!${config-path}/connector/postgres/**", "!${config-path}/examples/**", "!${config-path}/bench/**", "!$test"]
          deny:
            - { pkg: fletch/connector/postgres, desc: "only jobs that use PostgreSQL link its driver" }
            - { pkg: github.com/jackc, desc: "only jobs that use PostgreSQL link its driver" }
        tables:
          list-mode: lax
          files: ["!${config-path}/format/iceberg/**", "!${config-path}/format/delta/**", "!${config-path}/format/internal/table/**", "!${config-path}/format/internal/tablesink/**", "!${config-path}/cmd/fletch/internal/inspect/**", "!${config-path}/examples/**", "!${config-path}/bench/**", "!${config-path}/test/tables/**", "!${config-path}/test/runsim/**", "!$test"]
          deny:
            - { pkg: fletch/format/iceberg, desc: "only jobs that use tables link their code" }
            - { pkg: fletch/format/delta, desc: "only jobs that use tables link their code" }
            - { pkg: fletch/format/internal/table$, desc: "only jobs that use tables link their code" }
            - { pkg: github.com/RoaringBitmap, desc: "only jobs that use tables link their libraries" }
        avro:
          list-mode: lax
          files: ["!${config-path}/format/iceberg/**", "!${config-path}/bench/**", "!$test"]
          deny:
            - { pkg: github.com/twmb/avro, desc: "only jobs that use Iceberg link Avro" }
        postgres:
          list-mode: lax
          files: ["${config-path}/connector/postgres/**", "!$test"]
          allow: [fletch/connector$, fletch/engine$]
          deny:
            - { pkg: fletch, desc: "this connector proves that the public interface is enough" }
        protobuf:
          list-mode: lax
          files: ["${config-path}/engine/protobuf/**", "!$test"]
          allow: [fletch/internal/data/convert]
          deny:
            - { pkg: fletch, desc: "protobuf supplies conversions; batch and the formats use them" }
        shuffle:
          list-mode: lax
          files: ["${config-path}/shuffle/**", "!$test"]
          allow: [fletch/internal/data/bufpool, fletch/internal/coord/backoff, fletch/internal/sys/vfs, fletch/fault, fletch/engine/plan, fletch/engine/batch, fletch/engine/coro, fletch/engine/budget, fletch/shuffle]
          deny:
            - { pkg: fletch, desc: "the shuffle and the engine meet in worker/attempt" }
        shuffle-small:
          list-mode: lax
          files: ["${config-path}/shuffle/*.go", "!$test"]
          deny:
            - { pkg: "net", desc: "shuffle/transfer has the network: every job's plugin carries this package" }
        storage:
          list-mode: lax
          files: ["${config-path}/storage/**", "!$test"]
          allow: [fletch/internal/files/manifest, fletch/internal/files/consumed, fletch/internal/files/ledger, fletch/internal/files/newfiles, fletch/internal/coord/lease, fletch/internal/plan$, fletch/internal/diag/outage, fletch/internal/coord/backoff, fletch/internal/sys/vfs$, fletch/internal/diag/failpoint, fletch/internal/sys/durable, fletch/internal/files/readnotes, fletch/internal/files/fileref, fletch/internal/files/fileref, fletch/internal/files/readnotes, fletch/internal/auth/catalogcreds, fletch/fault, fletch/engine/plan, fletch/storage]
          deny:
            - { pkg: fletch, desc: "storage moves bytes: it knows no records and nothing that is built on it" }
        storage-small:
          list-mode: lax
          files: ["${config-path}/storage/*.go", "${config-path}/storage/content/**", "!$test"]
          deny:
            - { pkg: "net", desc: "storage/object and the packages of the stores have the network: every job's plugin carries this package" }
        format:
          list-mode: lax
          files: ["${config-path}/format/**", "${config-path}/internal/probe/**", "!$test"]
          allow: [fletch/internal/data/bufpool, fletch/internal/probe, fletch/connector$, fletch/internal/sys/subprocess, fletch/internal/coord/backoff, fletch/internal/commit/dirstore, fletch/internal/sys/vfs$, fletch/internal/plan$, fletch/internal/data/convert, fletch/internal/data/keyset, fletch/internal/auth/mask, fletch/internal/auth/catalogcreds, fletch/internal/files/fileref, fletch/internal/files/fileref, fletch/internal/files/readnotes, fletch/internal/text/timetext, fletch/internal/text/units, fletch/fault, fletch/engine, fletch/storage, fletch/format]
          deny:
            - { pkg: fletch, desc: "a format is built on engine and storage" }
        connector:
          list-mode: lax
          files: ["${config-path}/connector/*.go", "!$test"]
          allow: [fletch/internal/coord/lease, fletch/internal/plan$, fletch/fault, fletch/engine]
          deny:
            - { pkg: fletch, desc: "package connector is built on the engine alone; internal/commit/steps calls what it declares" }
        connectortest:
          list-mode: lax
          files: ["${config-path}/connector/connectortest/**", "!$test"]
          allow: [fletch/fault, fletch/engine$, fletch/engine/batch$, fletch/connector$, fletch/local$]
          deny:
            - { pkg: fletch, desc: "the conformance test runs in users' modules, on the public packages" }
        saved:
          list-mode: lax
          files: ["${config-path}/worker/internal/saved/**", "!$test"]
          allow: [fletch/fault, fletch/engine/batch, fletch/storage$]
          deny:
            - { pkg: fletch, desc: "saved results are batches in a folder: every job's plugin carries this package" }
            - { pkg: "net", desc: "the packages of the stores have the network" }
        checkpoint:
          list-mode: lax
          files: ["${config-path}/internal/commit/checkpoint/**", "!$test"]
          allow: [fletch/fault, fletch/engine/batch, fletch/internal/plan$, fletch/storage$]
          deny:
            - { pkg: fletch, desc: "checkpoints are frames in a folder: every job's plugin carries this package" }
        attempt:
          list-mode: lax
          files: ["${config-path}/worker/attempt/**", "!$test"]
          allow: [fletch/internal/commit/checkpoint, fletch/internal/coord/ratelimit, fletch/internal/files/readnotes, fletch/internal/files/readnotes, fletch/worker/internal/saved, fletch/internal/diag/failpoint, fletch/internal/sys/machine, fletch/internal/plan$, fletch/internal/plan/planner$, fletch/fault, fletch/engine, fletch/shuffle, fletch/storage, fletch/worker/attempt]
          deny:
            - { pkg: fletch, desc: "an attempt joins engine, shuffle and storage, and knows nothing above" }
        worker:
          list-mode: lax
          files: ["${config-path}/worker/**", "${config-path}/internal/commit/**", "${config-path}/internal/commit/checkpoint/**", "${config-path}/cmd/fletch/internal/checkpoints/**", "!$test"]
          allow: [fletch/internal/commit, fletch/internal/commit/checkpoint, fletch/internal/commit/dirstore, fletch/internal/sys/vfs$, fletch/internal/files/fileref, fletch/internal/files/readnotes, fletch/internal/coord/lease, fletch/internal/diag/outage, fletch/internal/coord/ratelimit, fletch/internal/files/readnotes, fletch/internal/coord/backoff, fletch/internal/sys/flock, fletch/internal/diag/failpoint, fletch/internal/text/logtext, fletch/internal/sys/machine, fletch/internal/sys/vfs, fletch/internal/sys/durable, fletch/internal/coord/queue, fletch/internal/auth/trust, fletch/internal/plan$, fletch/internal/plan/planner$, fletch/internal/plan/planner/current, fletch/fault, fletch/engine, fletch/shuffle, fletch/storage, fletch/plugins$, fletch/serve, fletch/worker, fletch/api, fletch/report, fletch/internal/auth/mask, fletch/internal/submit/jobfiles, fletch/internal/auth/storecreds, fletch/internal/text/units]
          deny:
            - { pkg: fletch, desc: "master and worker meet in api" }
        master:
          list-mode: lax
          files: ["${config-path}/master/**", "${config-path}/internal/control/advice/**", "${config-path}/internal/control/planlog/**", "!$test"]
          allow: [fletch/internal/coord/outcome, fletch/internal/control/advice, fletch/internal/control/planlog, fletch/internal/sys/kube, fletch/internal/sys/machine, fletch/internal/diag/outage, fletch/internal/coord/ratelimit, fletch/internal/text/units, fletch/internal/coord/backoff, fletch/internal/sys/flock, fletch/internal/sys/durable, fletch/internal/diag/failpoint, fletch/internal/text/logtext, fletch/internal/coord/queue, fletch/internal/auth/trust, fletch/fault, fletch/internal/plan$, fletch/internal/plan/planner, fletch/report, fletch/dashboard, fletch/plugins$, fletch/serve, fletch/master, fletch/api]
          deny:
            - { pkg: fletch, desc: "the master sees plans, never a worker's code or a record" }
            - { pkg: "plugin", desc: "the master never opens a plugin" }
            - { pkg: "github.com/apache/arrow", desc: "the master never sees a record" }
        decisions:
          list-mode: lax
          files: ["${config-path}/master/state/**", "${config-path}/master/schedule/**", "${config-path}/master/lead/**", "${config-path}/internal/control/planlog/**", "!$test"]
          allow: [fletch/internal/coord/outcome, fletch/internal/diag/outage, fletch/internal/coord/ratelimit, fletch/internal/text/units, fletch/fault, fletch/internal/plan$, fletch/internal/plan/planner, fletch/internal/control/planlog, fletch/master/state, fletch/master/schedule, fletch/master/view, fletch/api]
          deny:
            - { pkg: fletch, desc: "the replicated state and the scheduler know no other part of the master" }
            - { pkg: "net", desc: "this package is pure: facts and time arrive as arguments" }
            - { pkg: "os", desc: "this package is pure: facts and time arrive as arguments" }
            - { pkg: "math/rand", desc: "this package is pure: facts and time arrive as arguments" }
            - { pkg: "crypto/rand", desc: "this package is pure: facts and time arrive as arguments" }
            - { pkg: "io/fs", desc: "this package is pure: facts and time arrive as arguments" }
            - { pkg: "sync", desc: "this package is pure: facts and time arrive as arguments" }
            - { pkg: "golang.org/x/sync", desc: "this package is pure: facts and time arrive as arguments" }
        one-planner:
          list-mode: lax
          files: ["${config-path}/master/**", "${config-path}/internal/control/advice/**", "!${config-path}/master/state/legacy.go", "!$test"]
          deny:
            - { pkg: fletch/internal/plan/planner, desc: "the leader plans in internal/control/planlog, and its commands carry the results" }
        no-planner:
          list-mode: lax
          files: ["${config-path}/master/state/**", "${config-path}/master/schedule/**", "${config-path}/master/replica/**", "${config-path}/master/journal/**", "!$test"]
          allow: [fletch/internal/plan/planner/frozen]
          deny:
            - { pkg: fletch/internal/control/planlog, desc: "applying a command must not depend on the build" }
            - { pkg: fletch/internal/plan/planner, desc: "only the frozen rules may decide what a command does" }
        local:
          list-mode: lax
          files: ["${config-path}/local/**", "!$test"]
          allow: [fletch/internal/coord/outcome, fletch/internal/submit/rerun, fletch/internal/coord/lease, fletch/internal/diag/failpoint, fletch/internal/control/advice, fletch/internal/diag/outage, fletch/internal/text/units, fletch/internal/coord/ratelimit, fletch/internal/plan$, fletch/internal/plan/planner$, fletch/internal/control/planlog, fletch/fault, fletch/engine, fletch/report, fletch/shuffle, fletch/storage, fletch/internal/coord/backoff, fletch/internal/commit/steps, fletch/worker/attempt, fletch/master/state, fletch/master/schedule, fletch/master/view, fletch/master/journal, fletch/internal/text/logtext, fletch/internal/sys/machine, fletch/internal/text/spelling, fletch/internal/text/terminal, fletch/local, fletch/internal/auth/mask, fletch/internal/sys/vfs$]
          deny:
            - { pkg: fletch, desc: "local is the engine without a cluster" }
            - { pkg: "github.com/urfave/cli", desc: "local stays small, as every job's plugin carries it" }
            - { pkg: "google.golang.org/grpc", desc: "local stays small, as every job's plugin carries it" }
            - { pkg: "github.com/hashicorp/raft", desc: "local stays small, as every job's plugin carries it" }
        simulator:
          list-mode: lax
          files: ["${config-path}/test/sim/**", "!$test"]
          allow: [fletch/internal/coord/ratelimit, fletch/fault, fletch/internal/plan$, fletch/internal/control/planlog, fletch/master/state, fletch/master/schedule, fletch/master/lead, fletch/master/journal, fletch/api]
          deny:
            - { pkg: fletch, desc: "the simulator runs what decides, and simulates the rest" }
            - { pkg: "net", desc: "a schedule follows from its seed alone" }
            - { pkg: "os", desc: "a schedule follows from its seed alone" }
            - { pkg: "sync", desc: "a schedule follows from its seed alone" }
        plugins:
          list-mode: lax
          files: ["${config-path}/plugins/**", "!${config-path}/plugins/open/**", "!${config-path}/plugins/host/**", "!$test"]
          allow: [fletch/internal/diag/failpoint, fletch/internal/sys/durable, fletch$, fletch/fault, fletch/plugins$, fletch/plugins/source]
          deny:
            - { pkg: fletch, desc: "plugins knows how jobs are built, not what they do; plugins/open, plugins/host and internal/submit/describe run their code" }
        describe:
          list-mode: lax
          files: ["${config-path}/internal/submit/describe/**", "!$test"]
          allow: [fletch/internal/coord/backoff, fletch/internal/auth/storecreds, fletch/internal/sys/machine, fletch/internal/auth/mask, fletch/internal/plan$, fletch/fault, fletch/engine$, fletch/storage$, fletch/api]
          deny:
            - { pkg: fletch, desc: "describe asks a job for its graph, and knows nothing of clients, masters or workers" }
        opening:
          list-mode: lax
          files: ["!**/plugins/open/**", "!$test"]
          deny:
            - { pkg: plugin$, desc: "plugins/open opens plugins" }
        api:
          list-mode: lax
          files: ["${config-path}/api/**", "!$test"]
          allow: [fletch/internal/diag/outage, fletch/internal/coord/ratelimit, fletch/internal/auth/trust, fletch/internal/diag/warning, fletch/fault, fletch/engine/plan/where, fletch/internal/plan$, fletch/report, fletch/api, fletch/internal/auth/mask]
          deny:
            - { pkg: fletch, desc: "messages mirror plans, reports and failures; who sends them is above" }
        serve:
          list-mode: lax
          files: ["${config-path}/serve/**", "!$test"]
          allow: [fletch/serve, fletch/internal/auth/trust]
          deny:
            - { pkg: fletch, desc: "serve knows ports, not what is said there" }
        report:
          list-mode: lax
          files: ["${config-path}/report/**", "!$test"]
          allow: [fletch/internal/text/units, fletch/internal/text/terminal, fletch/internal/diag/warning, fletch/internal/plan$, fletch/fault, fletch/engine/plan, fletch/report]
          deny:
            - { pkg: fletch, desc: "a report is made from facts, not by what runs the job" }
        client:
          list-mode: lax
          files: ["${config-path}/client/**", "${config-path}/internal/submit/upload/**", "!$test"]
          allow: [fletch/internal/submit/upload, fletch/internal/submit/rerun, fletch/internal/coord/backoff, fletch/internal/auth/trust, fletch/internal/plan$, fletch/fault, fletch/engine/plan, fletch/report, fletch/client, fletch/api, fletch/internal/submit/jobfiles, fletch/internal/auth/mask, fletch/internal/submit/describe, fletch/plugins$, fletch/storage$]
          deny:
            - { pkg: fletch, desc: "a client knows the masters' api and the files of jobs, not how masters and workers work" }

    errcheck:
      check-blank: true
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln

    errorlint:
      errorf-multi: true

    # The clock, for the packages that take time as an argument; the operators of a graph, for the state and the scheduler;
    # file operations, for the code of inputs and commits (see exclusions).
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.(Now|Since|Until|Sleep|After|AfterFunc|Tick|NewTimer|NewTicker)$
          msg: time arrives as an argument
        - pattern: ^(plan\.(Graph\.\w+|Node\b.*|Stage\.(Inputs|Reads))|(plan\.Stage|plan\.Spec|state\.Stage)\.(MakesCalls|Without))$
          msg: the plan describes the stages
        - pattern: ^os\.(Open\w*|Create\w*|Mkdir\w*|Read(File|Dir|link)|WriteFile|Stat|Lstat|SameFile|DirFS|CopyFS)$
          msg: use internal/sys/vfs
        - pattern: ^os\.(Link|Symlink|Rename|Remove|RemoveAll|Truncate|Chmod|Chown|Lchown|Chtimes)$
          msg: use internal/sys/vfs
        - pattern: ^(unix|syscall)\.(Open|Creat|Mkdir|Link|Symlink|Readlink|Rename|Unlink|Rmdir|Access|Faccess)(at2?)?$
          msg: use internal/sys/vfs
        - pattern: ^(unix|syscall)\.(Statx?|[FL]stat(at)?|(C|[FL]c)h(mod|own)(at)?|(T|Ft)runcate|Utime\w*|\w+xattr)$
          msg: use internal/sys/vfs
        - pattern: ^(unix|syscall)\.(Flock|FcntlFlock|Fsync|Fdatasync|Sync\w*|Getdents|ReadDirent)$
          msg: use internal/sys/vfs
        - pattern: ^(filepath\.(Walk|WalkDir|Glob|EvalSymlinks)|regular\.Open|flock\.\w+|durable\.(Read|Write))$
          msg: use internal/sys/vfs

    gocritic:
      disabled-checks:
        - appendAssign # a capped copy is often meant
        - captLocal
        - dupSubExpr # x != x finds NaN
        - exitAfterDefer
        - ifElseChain
        - singleCaseSwitch

    godox:
      keywords: [TODO, FIXME, XXX, HACK]

    govet:
      enable: [nilness, unusedwrite]

    modernize:
      disable: [slicesclip]

    nolintlint:
      require-explanation: true
      require-specific: true

    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: exported
        - name: indent-error-flow
        - name: package-comments
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: unexported-return
        - name: unreachable-code
        - name: unused-parameter
        - name: waitgroup-by-value

  exclusions:
    rules:
      # What is deferred closes files that were read; a written file's Close is checked where it stands.
      - linters: [errcheck]
        source: defer .*\.Close\(\)
      - linters: [forbidigo]
        text: use internal/sys/vfs
        path-except: ^(storage/[^/]+$|internal/(commit|checkpoint|dirstore|lease)/|format/internal/table(sink)?/)
      - linters: [forbidigo]
        text: time arrives as an argument
        path-except: ^(master/(state|schedule|lead)|internal/(planning|commit/outcome)|test/sim)/
      - linters: [forbidigo]
        text: the plan describes the stages
        path-except: ^master/(state|schedule)/
      - linters: [forbidigo]
        text: the plan describes the stages
        path: ^master/state/legacy\.go$
      # These are the job's name, its settings, and what was found of its earlier runs.
      - linters: [forbidigo]
        text: "`(j\\.Graph|l\\.job\\.Graph|g)\\.(Job|Checkpoints|Earlier|Run|KeepsRecord|Published|StoredOf)`"
      - linters: [forbidigo]
        path: _test\.go$
      # A test drops what it doesn't look at, and compares errors that nothing wraps.
      - linters: [errcheck, errorlint, noctx, unparam]
        path: _test\.go$
      - linters: [revive]
        text: unused-parameter
        path: _test\.go$

formatters:
  enable:
    - gofmt
    - goimports
  settings:
    goimports:
      local-prefixes: [fletch]
