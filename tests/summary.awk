# From the lines of outcomes.awk to the end of test.sh's output: what was skipped and why, what failed, and the counts.

BEGIN { FS = "\t"; expected = ENVIRON["WEIR_SKIPS_EXPECTED"] }

{ sub(/^Weir\./, "", $3) }

$1 == "skipped" && expected != "" && $4 !~ expected { $1 = "failed"; $4 = "an unexpected skip: " $4 }

{ count[$1]++ }

$1 == "skipped" { skipped[$4] = skipped[$4] "\n  " $3 }

$1 == "failed" { failed = failed "\n  " $3 ($4 == "" ? "" : ": " $4) }

END {
  for (reason in skipped) print "skipped, " reason ":" skipped[reason]
  if (failed != "") print "failed:" failed
  printf "%d passed, %d failed, %d skipped\n", count["passed"], count["failed"], count["skipped"]
  exit (count["failed"] > 0 || count["passed"] == 0)
}
