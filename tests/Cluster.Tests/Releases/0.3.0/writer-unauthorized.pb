	{QFo&%s%¸j
misconfiguredWstatus 401: the endpoint rejects the writer's push; `weir status` on a writer says more
0