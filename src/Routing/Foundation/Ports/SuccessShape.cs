namespace Weir.Routing.Foundation.Ports;

/// <summary>The kind of body in a 2xx response. The numbers are persisted.</summary>
internal enum SuccessBody : byte
{
    Empty = 0,

    /// <summary>A response message of the protocol, such as that of an OTLP export.</summary>
    Message = 1,

    /// <summary>Anything else, such as "OK" or an application's JSON.</summary>
    Other = 2,

    /// <summary>A response message of the protocol, from a server whose other successes may have an empty body. It is
    /// stored as <see cref="Empty"/>.</summary>
    OptionalMessage = 3,
}

/// <summary>How a server reports success over HTTP.</summary>
internal sealed record SuccessShape(int Status, SuccessBody Body)
{
    public static SuccessShape FromText(int status, string text) =>
        new(status, string.IsNullOrWhiteSpace(text) ? SuccessBody.Empty : SuccessBody.Other);

    /// <summary>Whether this response has the known form. A protocol message matches any known body, because only a
    /// real receiver sends one.</summary>
    public bool Matches(SuccessShape? known) =>
        Status == known?.Status && (Body == known.Body || Body is SuccessBody.Message or SuccessBody.OptionalMessage);

    public SuccessShape ToStored() => Body == SuccessBody.OptionalMessage ? new(Status, SuccessBody.Empty) : this;
}
