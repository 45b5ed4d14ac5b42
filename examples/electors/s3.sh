#!/bin/sh
# Stores the lease record of `duckduckgoose run --elector script:FILE` as an object in S3, or in any
# store that enforces If-Match and If-None-Match on PUT. Requires curl 7.84 or later, and these
# environment variables:
#   S3_FOLDER=https://s3.example/bucket/folder
#   S3_REGION=us-east-1
#   S3_CONFIG=FILE, where FILE contains the line: user = "ACCESS_KEY:SECRET_KEY"
# AWS reports a missing object only to users with s3:ListBucket. A bucket with versioning keeps
# every old record, so give it a lifecycle rule that removes old versions.
case $1 in read | swap) ;; *) exit 0 ;; esac
: "${S3_FOLDER:?}" "${S3_REGION:?}" "${S3_CONFIG:?}"
object=$S3_FOLDER/$DUCK_NAME new=$3
limit=$((${DUCK_TIMEOUT_MS:-6000} * 9 / 10)) # Leave curl time to report an error.
end='
'

# Sets $body, $code and $etag.
call() {
  answer=$(curl -sS --aws-sigv4 "aws:amz:$S3_REGION:s3" --config "$S3_CONFIG" \
    --max-time "$((limit / 1000)).$(printf %03d $((limit % 1000)))" \
    -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -w '\n%{http_code} %header{etag}' "$@" "$object") ||
    exit
  body=${answer%"$end"*} state=${answer##*"$end"}
  code=${state%% *} etag=${state#* }
}
fail() {
  cause=$(printf %s "$body" | tr '\n' ' ' |
    sed -n 's|.*<Code>\([^<]*\)</Code> *\(<Message>\([^<]*\)\)\{0,1\}.*| \1 \3|p')
  printf '%s: the store returned HTTP %s%s\n' "$object" "$code" "$cause" >&2
  exit 1
}
get() {
  call
  case $code:$body in 404:*'<Code>NoSuchBucket<'*) fail ;; 404:*) body= ;; 200:*) ;; *) fail ;; esac
}
put_if() { call -X PUT -H "$1" --data-raw "$new"; }

get
if [ "$1" = read ]; then
  [ "$code" = 404 ] || printf '%s\n' "$body"
  exit
fi
stale=
if [ "$body" != "$2" ]; then
  # Some stores accept a condition and ignore it. So that try-elector notices, its stale writes go
  # to the store, with a condition that cannot hold.
  [ "$DUCK_NAME:$code" = try:200 ] || exit 0
  [ -n "$2" ] || { put_if 'If-None-Match: *' && exit; }
  # First rewrite the record unchanged, to learn whether the store wants its ETag in quotes.
  stale=$new new=$body
fi
case $code:$etag in
404:*) put_if 'If-None-Match: *' ;;
*: | *:%*) # curl would omit an empty If-Match, making the write unconditional.
  echo "$object has no ETag, or curl is older than 7.84" >&2 && exit 1
  ;;
*)
  tag=$etag
  put_if "If-Match: $tag"
  # Some stores accept an ETag only without its quotes. Others might ignore an unquoted condition,
  # so send one only if the store rejected the quoted form even though the object is unchanged.
  if [ "$code" = 412 ] || [ "$code" = 400 ]; then
    get
    [ "$etag" = "$tag" ] || exit 0
    tag=${tag#\"} && tag=${tag%\"}
    put_if "If-Match: $tag"
  fi
  ;;
esac
case $code in 2?? | 409 | 412) ;; *) fail ;; esac # 409, 412: another write came first
if [ -n "$stale" ]; then
  new=$stale
  put_if "If-Match: $(printf %s "$tag" | sed 's/[^"]\{1,\}/00000000000000000000000000000000/')"
fi
