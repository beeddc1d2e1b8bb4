# Merges LCOV reports. Prints the coverage by folder, and writes the lines that never ran to the file `uncovered`.

BEGIN { FS = "[:,]" }

$1 == "SF" { file = substr($0, length("SF:" root) + 1) }

# DA:LINE,HITS
$1 == "DA" {
  line_hits[file, $2] += $3
  all_hits += $3
  if ($2 > last_line[file]) last_line[file] = $2
}

# BRDA:LINE,BLOCK,BRANCH,HITS
$1 == "BRDA" { branch_hits[file, $2, $3, $4] += $5 }

function count_by_folder(hits, total, covered,    key, folder) {
  for (key in hits) {
    folder = key
    sub(/\/[^\/]*$/, "", folder)
    total[folder]++
    covered[folder] += (hits[key] > 0)
  }
}

function percent(covered, total) { return total ? int(100 * covered / total) "%" : "-" }

END {
  if (!all_hits) {
    print "No test ran any code in src. Check the names and the output above."
    exit 1
  }

  count_by_folder(line_hits, lines, lines_covered)
  count_by_folder(branch_hits, branches, branches_covered)
  row = "%-56s %6s %8s %9s\n"
  printf row, "folder", "lines", "covered", "branches"
  fflush()
  for (folder in lines) {
    printf row, folder, lines[folder], percent(lines_covered[folder], lines[folder]),
      percent(branches_covered[folder], branches[folder]) | "LC_ALL=C sort"
  }
  close("LC_ALL=C sort")

  printf "" > uncovered
  for (file in last_line) {
    missed = ""
    for (line = 1; line <= last_line[file]; line++) if ((file, line) in line_hits && !line_hits[file, line]) missed = missed " " line
    if (missed != "") print file ":" missed > uncovered
  }
}
