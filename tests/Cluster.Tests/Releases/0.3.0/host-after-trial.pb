
3e73ec465e1dd7bce62fëÊ¸ß­4ßh10.3.0"agent(ˆÛ8R–€€€€((bC
loki.write.default@endpoint-518e3aba2a1at1*idleQNº7{Ý?jt1bC
loki.write.default@endpoint-bf3689461a9et1*idleQæ=ØÎŠÝ?jt1bC
loki.write.default@endpoint-518e3aba2a1at0*idleQ?êd-Ý?jt0bC
loki.write.default@endpoint-bf3689461a9et0*idleQñìR½#Ý?jt0bC
loki.write.default@endpoint-518e3aba2a1at2*idleQPAIÊ…Ý?jt2bC
loki.write.default@endpoint-bf3689461a9et2*idleQªŸ¨#Ý?jt2zD
loki.write.default@endpoint-518e3aba2a1a@endpoint-bf3689461a9eŠ127.0.0.1:28708à¦½ß­4ê	"»x½&0?™ë/äó>z?ðâAþÈ¸ß­4î¿†À"
copied"N"
	delivered"œ"
read"N²X£•ºß­4"@be3f37e7ec08a5bb35ff16d0fe5d9ab3eb2f9fe5ccc4289a2adb3676cb18a70c*default.alloy¸