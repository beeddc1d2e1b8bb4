namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>How much of a push's progress is saved in the spool.</summary>
internal enum SaveState : byte
{
    /// <summary>Repeating the push's requests does no harm, so nothing is saved before they are sent.</summary>
    Unneeded,

    /// <summary>Progress has to be saved, but none is saved yet. After a kill, the whole push would be in
    /// doubt.</summary>
    Unsaved,

    /// <summary>The saved progress lists the entries whose outcome is known, and the requests that may have been
    /// sent.</summary>
    Saved,
}

/// <summary>How the parts in doubt are looked up.</summary>
internal enum LookupMode : byte
{
    /// <summary>Each part is looked up as a step of its own retries, which back off. This applies while the endpoint
    /// may be down.</summary>
    OneByOne,

    /// <summary>The endpoint has answered the last request, so all parts in doubt are looked up together.</summary>
    Together,
}

/// <summary>Whether an endpoint that may be down has been tested with an empty request, before a request whose unknown
/// outcome would be costly.</summary>
internal enum EndpointTestState : byte
{
    Due,

    /// <summary>The previous step was the test. The request is sent next, whatever the result of the test
    /// was.</summary>
    Done,
}

/// <summary>Why a push should end early.</summary>
internal enum StopState : byte
{
    None,

    /// <summary>The writer is stopping. The push continues as far as its <see cref="StopRule"/> allows.</summary>
    Requested,

    /// <summary>The grace period is over. Only answers that have arrived are still evaluated.</summary>
    Overdue,

    /// <summary>The queue has taken the fragments back, to leave a set-aside stream out.</summary>
    TakenBack,
}

/// <summary>What a lane writer that is told to stop still waits for, as long as the endpoint answers.</summary>
internal enum StopRule : byte
{
    Nothing,

    /// <summary>The answers to the requests in flight.</summary>
    Answers,

    /// <summary>The responses, and further requests: those of a search, or of a push whose progress would be
    /// lost.</summary>
    Requests,
}
