
e6a695056a3595a6a385‹è¸ß­4ø	h00.3.0"agent(ãÆ8BŸloki.write.default: @endpoint-c4ee3500e146, tenant t0: status 401: the endpoint rejects the writer's push; `weir status` on a writer says more; nothing is lostB\loki.source.syslog.taken: cannot listen on 127.0.0.1:28706: Address already in use; retryingHRº€€€€((bµ
loki.write.default@endpoint-c4ee3500e146t0*misconfigured08z@­IHQ÷=Û†]ˆ@ZWstatus 401: the endpoint rejects the writer's push; `weir status` on a writer says more`ã¬ºß­4jt0bº
loki.write.default@endpoint-c4ee3500e146t1*misconfigured08y@ßHHQ²KþÞ+ˆ@Z\the writer has no entry for this tenant at the endpoint; `weir status` on a writer says more`¤Ò»ß­4jt1bº
loki.write.default@endpoint-c4ee3500e146t2*misconfigured08y@ßHHQœrå•Wˆ@Z\the writer has no entry for this tenant at the endpoint; `weir status` on a writer says more`•Ò»ß­4jt2bC
loki.write.default@endpoint-efaa412d862et0*idleQ£f<–5@jt0bC
loki.write.default@endpoint-efaa412d862et1*idleQã+ÎÚ0@jt1bC
loki.write.default@endpoint-efaa412d862et2*idleQkké²*+@jt2zD
loki.write.default@endpoint-c4ee3500e146@endpoint-efaa412d862eŠ127.0.0.1:28706Ò¬ºß­4âà¹ß­4à¯¯ºß­4ê	í`·±ÔÄ?ÀÞÇdÐì@ðâ?®â¸ß­4î¿†À"
copied"N"
read"N"
waiting"œ¸