using System.Text;
using Weir.Protocol.Protobuf;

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

/// <summary>The messages of <c>collector.v1.CollectorService</c>, by which Alloy gets its remote
/// configuration.</summary>
/// <remarks>Unknown fields are skipped, as usual in Protocol Buffers. Weir adds one field that other servers skip:
/// <see cref="CollectorRequest.Trouble"/>.</remarks>
/// <seealso href="docs/formats/remote-configuration.md"/>
public static class CollectorMessages
{
    /// <summary>The part of the path between the server's URL and the name of the call.</summary>
    public const string Service = "/collector.v1.CollectorService/";

    private const int Id = 1;
    private const int OldAttributes = 2;
    private const int Hash = 3;
    private const int Name = 3; // the field number in a registration; in other requests, 3 is the hash
    private const int Attributes = 4;
    private const int Status = 5;
    private const int Trouble = 1000;

    public static byte[] Write(CollectorRequest request)
    {
        var message = new FieldBuffer();
        Text(message, Id, request.Id);
        Text(message, Hash, request.Hash);
        Pairs(message, request.Attributes);
        if (request.Outcome != ConfigurationOutcome.Unset)
        {
            var status = new FieldBuffer();
            status.Number(1, (ulong)request.Outcome);
            Text(status, 2, request.Error);
            message.Bytes(Status, status.Written);
        }

        Text(message, Trouble, request.Trouble);
        return message.Written.ToArray();
    }

    public static byte[] Write(CollectorAnswer answer)
    {
        var message = new FieldBuffer();
        Text(message, 1, answer.Content);
        Text(message, 2, answer.Hash);
        if (answer.IsUnchanged) message.Number(3, 1);
        return message.Written.ToArray();
    }

    public static byte[] Write(CollectorRegistration registration)
    {
        var message = new FieldBuffer();
        Text(message, Id, registration.Id);
        Text(message, Name, registration.Name);
        Pairs(message, registration.Attributes);
        return message.Written.ToArray();
    }

    /// <returns>False if the message is malformed.</returns>
    public static bool TryRead(ReadOnlySpan<byte> message, out CollectorRequest request)
    {
        var attributes = new Dictionary<string, string>(StringComparer.Ordinal);
        request = new CollectorRequest("", "", attributes);
        var reader = new FieldReader(message);
        while (reader.TryRead())
        {
            switch (reader.Field)
            {
                case Id: request = request with { Id = Text(reader) }; break;
                case Hash: request = request with { Hash = Text(reader) }; break;
                case OldAttributes or Attributes when !TryAddPair(reader.Bytes, attributes): return false;
                case Status when !TryReadStatus(reader.Bytes, ref request): return false;
                case Trouble: request = request with { Trouble = Text(reader) }; break;
            }
        }

        return reader.AtEnd;
    }

    /// <returns>False if the message is malformed.</returns>
    public static bool TryRead(ReadOnlySpan<byte> message, out CollectorAnswer answer)
    {
        answer = new CollectorAnswer("", "", false);
        var reader = new FieldReader(message);
        while (reader.TryRead())
        {
            answer = reader.Field switch
            {
                1 => answer with { Content = Text(reader) },
                2 => answer with { Hash = Text(reader) },
                3 => answer with { IsUnchanged = reader.Number != 0 },
                _ => answer,
            };
        }

        return reader.AtEnd;
    }

    /// <summary>Reads a request to register or to unregister. The latter has only the id.</summary>
    /// <returns>False if the message is malformed.</returns>
    public static bool TryRead(ReadOnlySpan<byte> message, out CollectorRegistration registration)
    {
        var attributes = new Dictionary<string, string>(StringComparer.Ordinal);
        registration = new CollectorRegistration("", "", attributes);
        var reader = new FieldReader(message);
        while (reader.TryRead())
        {
            switch (reader.Field)
            {
                case Id: registration = registration with { Id = Text(reader) }; break;
                case Name: registration = registration with { Name = Text(reader) }; break;
                case OldAttributes or Attributes when !TryAddPair(reader.Bytes, attributes): return false;
            }
        }

        return reader.AtEnd;
    }

    private static bool TryReadStatus(ReadOnlySpan<byte> message, ref CollectorRequest request)
    {
        var reader = new FieldReader(message);
        while (reader.TryRead())
        {
            if (reader.Field == 1)
                request = request with { Outcome = (ConfigurationOutcome)Math.Min(reader.Number, byte.MaxValue) };
            else if (reader.Field == 2) request = request with { Error = Text(reader) };
        }

        return reader.AtEnd;
    }

    private static bool TryAddPair(ReadOnlySpan<byte> message, Dictionary<string, string> pairs)
    {
        var (key, value) = ("", "");
        var reader = new FieldReader(message);
        while (reader.TryRead())
        {
            if (reader.Field == 1) key = Text(reader);
            else if (reader.Field == 2) value = Text(reader);
        }

        pairs[key] = value;
        return reader.AtEnd;
    }

    private static string Text(FieldReader reader) => Encoding.UTF8.GetString(reader.Bytes);

    private static void Text(FieldBuffer message, int field, string text)
    {
        if (text.Length > 0) message.Bytes(field, Encoding.UTF8.GetBytes(text));
    }

    private static void Pairs(FieldBuffer message, IReadOnlyDictionary<string, string> pairs)
    {
        foreach (var (key, value) in pairs)
        {
            var pair = new FieldBuffer();
            Text(pair, 1, key);
            Text(pair, 2, value);
            message.Bytes(Attributes, pair.Written);
        }
    }
}
