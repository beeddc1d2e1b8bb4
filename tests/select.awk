# Reads the sources of the test projects, and prints what the tests need whose full name contains NAME, one word a line:
# their projects, last-release and throughput. A test needs whatever its file, or that of a base class, names.
#   awk -v name=NAME -f tests/select.awk tests/PROJECT.Tests/….cs…

/^namespace / { namespace[FILENAME] = substr($2, 1, length($2) - 1) }

/^ *public .*class / {
  match($0, /class [A-Za-z0-9_]+/)
  class = substr($0, RSTART + 6, RLENGTH - 6)
  classes[FILENAME] = classes[FILENAME] " " class
  if (/ abstract /) file_of_base[class] = FILENAME
}

# The base class can be on the line after the declaration.
/^public .*class |^    : / && match($0, / : [A-Za-z0-9_]+/) { base[FILENAME, class] = substr($0, RSTART + 3, RLENGTH - 3) }

/^ *\[(Fact|Theory)/ { is_test = 1 }

is_test && /^ *public / && match($0, /[A-Za-z0-9_]+\(/) {
  tests[FILENAME] = tests[FILENAME] " " substr($0, RSTART, RLENGTH - 1)
  is_test = 0
}

/Need\.FormerRelease|"WEIR_OLD"/ { needs[FILENAME] = needs[FILENAME] "last-release\n" }
/"bench\/Throughput"/ { needs[FILENAME] = needs[FILENAME] "throughput\n" }

# The entries of a table for a class and for its base classes.
function inherit(table, file, class,    parent) {
  parent = base[file, class]
  return table[file] (parent in file_of_base ? inherit(table, file_of_base[parent], parent) : "")
}

# Like the filter of dotnet test, this ignores case.
function is_selected(file, class,    methods, i) {
  split(inherit(tests, file, class), methods)
  for (i in methods) if (index(tolower(namespace[file] "." class "." methods[i]), tolower(name))) return 1
  return 0
}

END {
  for (file in classes) {
    split(file, folders, /[\/.]/)
    split(classes[file], declared)
    for (i in declared) if (is_selected(file, declared[i])) printf "%s\n%s", folders[2], inherit(needs, file, declared[i])
  }
}
