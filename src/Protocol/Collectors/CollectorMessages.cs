using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;

namespace Weir.Protocol.Collectors;

/// <summary>The result of applying the configuration that a collector received last.</summary>
public enum ConfigurationOutcome : byte
{
    /// <summary>The collector has not received a configuration yet, or does not report a status.</summary>
    Unset,
    Applied,
    Applying,
    Failed,
}

/// <summary>A collector's request for its configuration, which also reports the collector's status.</summary>
/// <param name="Id">Identifies the collector among the collectors of a server.</param>
/// <param name="Hash">The server's hash of the configuration that the collector received last. Empty if it has received
/// none.</param>
/// <param name="Attributes">Attributes that the server may use to choose the configuration.</param>
public sealed record CollectorRequest(string Id, string Hash, IReadOnlyDictionary<string, string> Attributes)
{
    /// <summary>The result of applying the configuration that <see cref="Hash"/> identifies.</summary>
    public ConfigurationOutcome Outcome { get; init; }

    /// <summary>Why the configuration failed. Empty if it did not fail.</summary>
    public string Error { get; init; } = "";

    /// <summary>The current problem of a Weir node, whether or not the configuration caused it. Empty while the node is
    /// healthy.</summary>
    public string Trouble { get; init; } = "";
}

/// <param name="Content">Empty if the configuration is unchanged.</param>
/// <param name="IsUnchanged">Whether the collector already has this configuration.</param>
public sealed record CollectorAnswer(string Content, string Hash, bool IsUnchanged);

/// <summary>Registers a collector with a server.</summary>
/// <param name="Name">A display name, which may be empty.</param>
public sealed record CollectorRegistration(
    string Id, string Name, IReadOnlyDictionary<string, string> Attributes);

/// <summary>Converts to and from the messages of <c>collector.proto</c>, by which Alloy gets its remote configuration.
/// Each <c>TryRead</c> returns false if the message is malformed.</summary>
/// <seealso href="docs/formats/remote-configuration.md"/>
public static class CollectorMessages
{
    /// <summary>The part of the path between the server's URL and the name of the call.</summary>
    public const string Service = "/collector.v1.CollectorService/";

    public static byte[] Write(CollectorRequest request)
    {
        var message = new GetConfigRequest { Id = request.Id, Hash = request.Hash, Trouble = request.Trouble };
        message.LocalAttributes.Add(request.Attributes.ToDictionary());
        if (request.Outcome != ConfigurationOutcome.Unset)
            message.RemoteConfigStatus = new() { Status = (uint)request.Outcome, ErrorMessage = request.Error };
        return message.ToByteArray();
    }

    public static byte[] Write(CollectorAnswer answer) =>
        new GetConfigResponse { Content = answer.Content, Hash = answer.Hash, NotModified = answer.IsUnchanged }
            .ToByteArray();

    public static byte[] Write(CollectorRegistration registration)
    {
        var message = new RegisterCollectorRequest { Id = registration.Id, Name = registration.Name };
        message.LocalAttributes.Add(registration.Attributes.ToDictionary());
        return message.ToByteArray();
    }

    public static bool TryRead(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out CollectorRequest? request)
    {
        request = null;
        if (Parse(GetConfigRequest.Parser, bytes) is not { } message) return false;
        message.Attributes.MergeFrom(message.LocalAttributes);
        var status = message.RemoteConfigStatus ?? new();
        request = new CollectorRequest(message.Id, message.Hash, message.Attributes.ToDictionary())
        {
            Outcome = (ConfigurationOutcome)Math.Min(status.Status, byte.MaxValue),
            Error = status.ErrorMessage,
            Trouble = message.Trouble,
        };
        return true;
    }

    public static bool TryRead(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out CollectorAnswer? answer)
    {
        answer = null;
        if (Parse(GetConfigResponse.Parser, bytes) is not { } message) return false;
        answer = new CollectorAnswer(message.Content, message.Hash, message.NotModified);
        return true;
    }

    /// <summary>Reads a request to register or to unregister.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out CollectorRegistration? registration)
    {
        registration = null;
        if (Parse(RegisterCollectorRequest.Parser, bytes) is not { } message) return false;
        message.Attributes.MergeFrom(message.LocalAttributes);
        registration = new CollectorRegistration(message.Id, message.Name, message.Attributes.ToDictionary());
        return true;
    }

    private static T? Parse<T>(MessageParser<T> parser, ReadOnlySpan<byte> bytes)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
