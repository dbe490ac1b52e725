#!/bin/sh
# For `rehearse run --check`: adds an order before the fault, and looks for it afterwards.
set -eu
orders() {
  curl --silent --show-error --fail --header 'Host: shop.test' "$@" "http://$REHEARSE_SERVICE_PROXY/orders"
}

[ "$REHEARSE_PHASE" = after ] || orders --request POST >/dev/null
found=$(orders)
echo "$found"
[ "$found" != "0 orders" ]
