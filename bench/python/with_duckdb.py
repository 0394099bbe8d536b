"""TPC-H from an S3 server with DuckDB. The environment names the server and its keys, as for AWS's tools."""

import importlib.resources
import os

import duckdb

# Loading the extension counts as an import. DuckDB checks its signature.
HTTPFS = importlib.resources.files("duckdb_extension_httpfs") / "extensions" / f"v{duckdb.__version__}" / "httpfs.duckdb_extension"
db = duckdb.connect(config={"autoinstall_known_extensions": False, "preserve_insertion_order": False})
db.load_extension(str(HTTPFS))
db.execute(f"""create secret (type s3, url_style 'path', use_ssl false, region '{os.environ["AWS_REGION"]}',
    endpoint '{os.environ["AWS_ENDPOINT_URL"].removeprefix("http://")}',
    key_id '{os.environ["AWS_ACCESS_KEY_ID"]}', secret '{os.environ["AWS_SECRET_ACCESS_KEY"]}')""")


def answer(question, tables, output, in_order=False):
    """Answers a question in SQL. tables has the Parquet files, by name. A view would read the footer once more."""
    names = ", ".join(f"{name} as not materialized (from read_parquet('{file}'))" for name, file in tables.items())
    question = question.strip().removesuffix(";")
    question = ", " + question.removeprefix("with ") if question.startswith("with ") else question
    db.execute(f"copy (with {names} {question}) to '{output}' (format csv, header true)")
