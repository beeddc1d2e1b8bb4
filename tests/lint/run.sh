#!/usr/bin/env bash
# Lints shell scripts, Python, GitHub workflows and JavaScript, but for the files in unlinted.txt. Findings go to stderr.
# Prints one line for each linter, as tests/outcomes.awk does for a test. Exit code 1: there are findings.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
tools=artifacts/lint
status=0
PATH=$PATH:${XDG_CACHE_HOME:-$HOME/.cache}/weir/actionlint/bin

# report OUTCOME LINTER [REASON]
report() {
  printf '%s\t0\t%s\t%s\n' "$1" "$2" "${3:-}"
  [ "$1" != failed ] || status=1
}

# check LINTER COMMAND…
check() {
  if "${@:2}" >&2; then report passed "$1"; else report failed "$1"; fi
}

# Not by git: the source may be an archive.
files() {
  find . -type d \( -name .git -o -name bin -o -name obj -o -name node_modules -o -name artifacts -o -name TestResults \
    -o -name data-weir \) -prune -o -type f "$@" -printf '%P\n' | grep -vxFf tests/lint/unlinted.txt | sort
}

is_script() { [[ $1 = *.sh ]] || head -c 64 "$1" | head -n 1 | grep -qaE '^#!.*[/ ](ba)?sh\b'; }

# tsc reads the older modules that a new one imports. What it finds there does not count.
# shellcheck disable=SC2317 # check calls it
check_types() {
  local found
  found=$("$tools/node_modules/.bin/tsc" --allowJs --checkJs --noEmit --pretty false --target es2022 --module es2022 \
    --moduleResolution bundler --lib es2023,dom,dom.iterable "$@") && return
  [ -n "$found" ] && ! grep -v '^ ' <<< "$found" | grep -vFf <(grep '\.js$' tests/lint/unlinted.txt | sed 's/$/(/')
}

scripts=()
while read -r file; do
  if is_script "$file"; then scripts+=("$file"); fi
done < <(files \( -name '*.sh' -o ! -name '*.*' \))
mapfile -t modules < <(files \( -name '*.js' -o -name '*.mjs' \))
mapfile -t python < <(files -name '*.py')
mapfile -t page < <(files -path './src/*/wwwroot/*.js')

if command -v shellcheck > /dev/null; then check shellcheck shellcheck "${scripts[@]}"
else report skipped shellcheck "needs the package shellcheck"
fi

if command -v pyflakes3 > /dev/null; then check pyflakes pyflakes3 "${python[@]}"
else report skipped pyflakes "needs the package pyflakes3"
fi

if command -v actionlint > /dev/null; then check actionlint actionlint .github/workflows/*.yml
else report skipped actionlint "needs actionlint: ./test.sh installs it where micromamba is"
fi

if ! command -v npm > /dev/null; then
  report skipped "ESLint and tsc" "needs the package npm"
  exit "$status"
fi
mkdir -p "$tools"
if ! cmp -s tests/lint/package-lock.json "$tools/installed.json"; then
  echo "installing from npm into $tools: eslint typescript" >&2
  cp tests/lint/package.json tests/lint/package-lock.json "$tools"
  (cd "$tools" && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error >&2) || { report failed "npm ci"; exit 1; }
  cp tests/lint/package-lock.json "$tools/installed.json"
fi
cp tests/lint/eslint.config.js "$tools" # where it finds what it imports
check ESLint "$tools/node_modules/.bin/eslint" --config "$tools/eslint.config.js" --max-warnings 0 "${modules[@]}"
[ "${#page[@]}" -eq 0 ] || check tsc check_types "${page[@]}"
exit "$status"
