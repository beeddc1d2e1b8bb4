namespace Weir.Routing.Foundation.Ports;

/// <summary>The body of a 2xx. The numbers are stored.</summary>
internal enum SuccessBody : byte
{
    Empty = 0,

    /// <summary>A response of the wire, such as that of an OTLP export.</summary>
    Message = 1,

    /// <summary>Anything else, such as "OK" or an application's JSON.</summary>
    Other = 2,

    /// <summary>A response of the wire from a server whose other successes may be empty. It is stored as
    /// <see cref="Empty"/>.</summary>
    OptionalMessage = 3,
}

/// <summary>How a server reports success over HTTP.</summary>
internal sealed record SuccessShape(int Status, SuccessBody Body)
{
    public static SuccessShape FromText(int status, string text) =>
        new(status, string.IsNullOrWhiteSpace(text) ? SuccessBody.Empty : SuccessBody.Other);

    /// <summary>Only a receiver sends a response of the wire, so one can take the place of any body.</summary>
    public bool Matches(SuccessShape? known) =>
        Status == known?.Status && (Body == known.Body || Body is SuccessBody.Message or SuccessBody.OptionalMessage);

    public SuccessShape ToStored() => Body == SuccessBody.OptionalMessage ? new(Status, SuccessBody.Empty) : this;
}
