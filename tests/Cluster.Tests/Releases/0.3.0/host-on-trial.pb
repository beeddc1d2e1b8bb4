
3e73ec465e1dd7bce62fëÊ¸ß­4áh10.3.0"agent(‚¿8R–€€€€((bC
loki.write.default@endpoint-518e3aba2a1at1*idleQ‰!AÔgà?jt1bC
loki.write.default@endpoint-bf3689461a9et1*idleQ'?\êÙ^à?jt1bC
loki.write.default@endpoint-518e3aba2a1at0*idleQøãÛùd\à?jt0bC
loki.write.default@endpoint-bf3689461a9et0*idleQB:ÇZíkà?jt0bC
loki.write.default@endpoint-518e3aba2a1at2*idleQzrA(h_à?jt2bC
loki.write.default@endpoint-bf3689461a9et2*idleQ Ë[ákà?jt2zD
loki.write.default@endpoint-518e3aba2a1a@endpoint-bf3689461a9eŠ127.0.0.1:28708àû‰½ß­4ê	SßÝ! 7?tEÄÔÊ‚?ðâAþÈ¸ß­4î¿†À"
copied"N"
	delivered"œ"
read"N²Z£•ºß­4"@be3f37e7ec08a5bb35ff16d0fe5d9ab3eb2f9fe5ccc4289a2adb3676cb18a70c*default.alloy0¸