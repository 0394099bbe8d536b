"""An Airflow 3 DAG for the nightly job. To redo a run, trigger it with that run's name in the parameter `redo`."""

from datetime import datetime, timedelta

from airflow.providers.standard.operators.bash import BashOperator
from airflow.sdk import DAG, Param

with DAG(
    "nightly",
    schedule="0 2 * * *",
    start_date=datetime(2026, 1, 1),
    catchup=False,
    max_active_runs=1,
    params={"redo": Param(None, type=["null", "string"], description="The run to redo, from `fletch runs list`")},
):
    BashOperator(
        task_id="nightly",
        bash_command="/opt/nightly ...",
        # The name goes into the environment. In the command, the shell would interpret it.
        env={
            "FLETCH_RUN_ID": "{{ params.redo or run_id }}",
            "FLETCH_REDO": "{{ 1 if params.redo else 0 }}",
        },
        append_env=True,
        retries=5,
        retry_delay=timedelta(minutes=5),
    )
