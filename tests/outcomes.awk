# From the results of a test run (TRX) to one line for each test: outcome, seconds, name, and why it was skipped or failed.

function attribute(name) {
  return match($0, " " name "=\"[^\"]*\"") ? substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 4) : ""
}

function plain(text) {
  gsub(/&quot;/, "\"", text); gsub(/&lt;/, "<", text); gsub(/&gt;/, ">", text); gsub(/&amp;/, "\\&", text)
  gsub(/[\t\r]/, " ", text)
  return text
}

function flush() {
  if (outcome != "") printf "%s\t%.1f\t%s\t%s\n", outcome, seconds, plain(name), plain(reason)
  outcome = reason = ""
}

/^ *<UnitTestResult / {
  flush()
  name = attribute("testName")
  split(attribute("duration"), time, ":")
  seconds = time[1] * 3600 + time[2] * 60 + time[3]
  outcome = attribute("outcome")
  outcome = outcome == "Passed" ? "passed" : outcome == "NotExecuted" ? "skipped" : "failed"
}

outcome == "skipped" && reason == "" && match($0, /<(Message|StdOut)>[^<]*/) {
  reason = substr($0, RSTART, RLENGTH)
  sub(/^<[A-Za-z]*>/, "", reason)
}

# A failed test prints the logs of its processes after its message, so the summary repeats the start of the message.
outcome == "failed" && (reading || (reason == "" && sub(/^ *<Message>/, ""))) {
  reading = !sub(/<\/Message>.*/, "")
  reason = substr(reason (reason == "" ? "" : " ") $0, 1, 600)
}

/^ *<\/Results>/ { flush() }
