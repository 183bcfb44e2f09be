#!/usr/bin/env bash
# Usage: need-commit.sh COMMIT COMMAND...
# Runs a check that compares the working tree with a release, which the clone must contain. In CI (CI=true), a shallow
# clone is deepened, and a commit that is still missing is a failure. Elsewhere the check is skipped with a notice.
set -eu
commit=$1
shift

present() { git cat-file -e "$commit^{commit}" 2>/dev/null; }

if ! present && [ "${CI:-}" = true ] && [ "$(git rev-parse --is-shallow-repository 2>/dev/null)" = true ]; then
  echo "commit $commit is not in this shallow clone; fetching the history from origin" >&2
  GIT_TERMINAL_PROMPT=0 git fetch --quiet --unshallow origin || true # the result is checked below
fi
if present; then
  exec "$@"
fi
echo "commit $commit is missing, so this check cannot run: $*" >&2
echo "Use a clone with the full history (git fetch --unshallow)." >&2
[ "${CI:-}" != true ]
