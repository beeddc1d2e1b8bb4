	{QFo&%s%Иq
misconfigured\the writer has no entry for this tenant at the endpoint; `weir status` on a writer says moreАл0