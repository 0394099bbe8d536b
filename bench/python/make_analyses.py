"""Writes a year of a CI service's logs as Parquet files: make_analyses.py SCALE DIRECTORY.

Each value is a hash of the seed and a row's number. DuckDB computes them, and pyarrow writes the files with its defaults.
"""

import pathlib
import sys

import duckdb
import pyarrow.parquet

import draws

scale, directory = float(sys.argv[1]), pathlib.Path(sys.argv[2])
STEPS, TASKS, REPOS, RUNNERS, USERS, FILES = (max(60, int(n * scale)) for n in (3_000_000, 1_000_000, 20_000, 5_000, 150_000, 50_000))
MACHINES = ["linux-small", "linux-medium", "linux-large", "linux-arm", "windows", "windows-large", "macos", "gpu"]
WORDS = "api auth billing cache checkout gateway inventory mailer metrics orders payments scheduler search storage users web".split()

DEFINITIONS = draws.MACROS + f"""
    create macro word(i, name) as {WORDS}[1 + below({len(WORDS)}, i, name)];
    create macro org_number(r) as skewed({REPOS // 20}, r, 'org');
    create macro org_name(r) as word(org_number(r), 'name') || '-labs-' || org_number(r);
    create macro repo_name(r) as org_name(r) || '/' || word(r, 'repo') || '-service-' || r;
    create macro file_name(f) as concat('services/', word(f, 'a'), '/src/internal/', word(f, 'b'), '/components/', word(f, 'c'), '_handler_', f % 97,
        pick(['.go', '_test.go', '.ts', '.spec.ts', '.py', '_test.py'], f, 'type'));
    create table slugs as select r, repo_name(r) as repo from range({REPOS}) t(r);
    create table paths as select f, file_name(f) as path from range({FILES}) t(f);
"""

# The names of the columns of steps in legacy_tasks.
LEGACY = "task_no, run_no, begun, project, revision, ref_name, phase, outcome, agent_no, author_no, elapsed, charge, source_file, last_line"


def log(first, rows, days):
    """Returns the query of a log in time order. Twenty builds of six steps run at a time, and a quarter repeat an earlier build's commit."""
    return f"""
    with builds as (select i, i // 120 * 20 + i % 20 as build from range({first}, {first + rows}) t(i)),
    changes as (select *, build + 220 - if(uniform(build, 'again') < 0.25, 20 + below(200, build, 'of'), 0) as change from builds),
    draws as (select *, skewed({REPOS}, change, 'repo') as r, skewed({FILES}, i, 'file') as f, uniform(i, 'status') as luck from changes)
    select i as step_id, build as build_id,
        timestamp '2025-01-01' + to_milliseconds(((i - {first} + uniform(i, 'time')) * {days * 86_400_000 / rows}::double)::bigint) as started_at,
        repo,
        md5(change::varchar) as commit_hash,
        if(uniform(change, 'main') < 0.35, 'main', 'feature/' || word(change, 'topic') || '-' || below(3000, change, 'ticket')) as branch,
        ['checkout', 'install', 'lint', 'compile', 'test', 'deploy'][1 + i // 20 % 6] as kind,
        case when luck < 0.08 then 'failed' when luck < 0.09 then 'timeout' when luck < 0.13 then 'cancelled' else 'passed' end as status,
        if(uniform(build, 'own') < 0.15, null, below({RUNNERS}, build, 'runner')) as runner_id,
        if(uniform(change, 'cron') < 0.2, null, (r * 7 + skewed(60, change, 'user')) % {USERS}) as user_id,
        if(status = 'timeout', 3600, 1 + skewed(1800, i, 'duration'))::integer as duration,
        (duration * (1 + skewed(12, build, 'price')) * 0.0001)::decimal(12, 4) as cost,
        path,
        concat(case status
            when 'passed' then concat('finished ', below(900, i, 'targets'), ' targets without errors, ', pick(
                ['restored the dependencies from the cache', 'uploaded the artifacts', 'retried after connection reset by peer'], i, 'note'))
            when 'timeout' then 'the step timed out after 60 minutes and was stopped by the runner'
            when 'cancelled' then 'cancelled because a newer commit was pushed to ' || branch
            else concat(path, ':', below(900, i, 'line'), ': ', pick(['assertion failed: the result differs from the snapshot',
                'undefined symbol in a dependency', 'connection reset by peer', 'out of memory', 'no space left on device'], i, 'error'),
                ', exit code ', pick([1, 2, 137, 139, 143], i, 'code'))
            end, ' (build ', build, ', trace ', hex(hash(i)), ')') as message
    from (from draws join slugs using (r) join paths using (f) order by i)"""


TABLES = {
    "steps": log(TASKS, STEPS, 365),
    "legacy_tasks": f"from ({log(0, TASKS, 240)}) t({LEGACY})",
    "repos": f"""
        select repo_name(i) as slug, org_name(i) as org, pick(['free', 'team', 'enterprise'], org_number(i), 'tier') as tier,
            if(uniform(i, 'unknown') < 0.05, null, pick(['TypeScript', 'Python', 'Go', 'Java', 'Rust', 'Ruby'], i, 'lang')) as lang
        from range({REPOS}) t(i)""",
    "runners": f"""
        select i as id, pick({MACHINES}, i, 'machine') as machine, pick(['us-east', 'eu-west', 'us-west', 'ap-south'], i, 'region') as region
        from range({RUNNERS}) t(i)""",
    # Each machine has a price for each 30 days, but some are missing.
    "rates": f"""
        select {MACHINES}[1 + i // 13] as machine_type, timestamp '2025-01-01' + to_days(i % 13 * 30) as valid_from,
            valid_from + to_days(30) as valid_until, ((1 + i // 13 + below(3, i, 'rate')) * 0.0001)::decimal(8, 4) as per_second
        from range({len(MACHINES) * 13}) t(i) where uniform(i, 'gap') > 0.1""",
}

directory.mkdir(parents=True, exist_ok=True)
db = duckdb.connect(config={"autoinstall_known_extensions": False, "threads": 1})
db.execute(DEFINITIONS)
for table, query in TABLES.items():
    pyarrow.parquet.write_table(db.sql(query).to_arrow_table(), directory / f"{table}.parquet")
