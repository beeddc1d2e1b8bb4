using System.Buffers.Text;
using System.Text;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Syslog;

namespace Weir.Node.Collect.Sources.Heroku;

/// <summary>Converts the body of a Heroku drain, a series of length-prefixed syslog messages, to lines.</summary>
/// <remarks>Heroku never resends a rejected request. A message that is not valid syslog is therefore delivered
/// unparsed, with <c>parse_error</c> in its structured metadata.</remarks>
/// <param name="parameters">Labels from the parameters of the drain's URL.</param>
internal sealed class DrainedLines(
    ReceivedLines lines, HerokuSourceOptions options, IReadOnlyList<KeyValuePair<string, string>> parameters)
{
    private readonly Dictionary<(string, string, string, string), LabelSet?> _labels = [];

    public PushedBatches Batches => lines.Batches;

    /// <summary>The number of messages that were delivered unparsed.</summary>
    public int Malformed { get; private set; }

    /// <exception cref="PushException">The body does not start with a message length.</exception>
    public void Read(ReadOnlySpan<byte> body)
    {
        while (!(body = body.TrimStart("\r\n"u8)).IsEmpty)
        {
            var hasLength = Utf8Parser.TryParse(body, out int length, out var digits) && length > 0
                && digits < body.Length && body[digits] == ' ';
            if (!hasLength && Batches.Count + Batches.Unwanted == 0)
                throw new PushException("the body is not a Heroku drain payload: it must begin with a message length");
            var message = hasLength ? body[(digits + 1)..] : body;
            if (hasLength && length <= message.Length)
            {
                Take(message[..length].TrimEnd("\r\n"u8));
                body = message[length..];
                continue;
            }

            AddMalformed(message.TrimEnd("\r\n"u8),
                hasLength ? "it ends before the length that stands before it"u8 : "no length stands before it"u8);
            return;
        }
    }

    private void Take(ReadOnlySpan<byte> bytes)
    {
        if (!Rfc5424.TryParse(bytes, out var message, out var fault, hasStructuredData: false))
            AddMalformed(bytes, Encoding.UTF8.GetBytes(fault));
        else if (LabelsOf(message) is { } labels)
        {
            var hasTime = options.UseIncomingTimestamp && message.HasTimestamp;
            lines.Add(hasTime ? message.Timestamp : lines.NextTime(), labels, message.Text);
        }
        else lines.Unwanted++;
    }

    private void AddMalformed(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> fault)
    {
        if (LabelsOf(default) is not { } labels)
        {
            lines.Unwanted++;
            return;
        }

        Malformed++;
        lines.Add(lines.NextTime(), labels, bytes);
        lines.AddMetadata("parse_error"u8, fault);
    }

    /// <returns>Null if a relabeling rule drops the message.</returns>
    private LabelSet? LabelsOf(in SyslogMessage message)
    {
        var key = (Text(message.Hostname), Text(message.AppName), Text(message.ProcessId), Text(message.MessageId));
        if (_labels.TryGetValue(key, out var known)) return known;
        var hidden = new Dictionary<string, string>(parameters, StringComparer.Ordinal)
        {
            ["__heroku_drain_host"] = key.Item1,
            ["__heroku_drain_app"] = key.Item2,
            ["__heroku_drain_proc"] = key.Item3,
            ["__heroku_drain_log_id"] = key.Item4,
        };
        if (options.RelabelRules.Apply(hidden) is not { } kept) return _labels[key] = null;
        var labels = new Dictionary<string, string>(options.Labels, StringComparer.Ordinal);
        foreach (var (name, value) in kept) labels[name] = value;
        return _labels[key] = lines.LabelsOf(labels);
    }

    /// <summary>Decodes a syslog header field. A missing field becomes "-", as it is written in syslog, and relabeling
    /// rules see that value.</summary>
    private static string Text(ReadOnlySpan<byte> field) => field.IsEmpty ? "-" : Encoding.UTF8.GetString(field);
}
