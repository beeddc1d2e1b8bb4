using System.Buffers;
using System.Buffers.Text;
using System.Text;

namespace Weir.Routing.Expressions.Entries;

/// <summary>The fields of a JSON or logfmt line that say how severe it is. Reading stops at the level field, and
/// accepts truncated and malformed lines.</summary>
internal ref struct LogRecord
{
    /// <summary>The length of the longest known key, "http.response.status_code".</summary>
    private const int KeyLengthMax = 25;

    /// <summary>The deepest nesting that is read, enough for <c>record.level.name</c> and
    /// <c>http.response.status</c>.</summary>
    private const int DepthMax = 2;

    private LineLevel _level;
    // the level from a less certain field such as severity, which may describe an alert or a ticket instead of the
    // line; used only if _level is unknown
    private LineLevel _fallback;
    private LineLevel _digit; // a level of one digit, which counts as a syslog severity only in GELF
    private LineLevel _priority; // the level from the journal's PRIORITY field
    private LineLevel _nested;
    private LineLevel _enveloped;
    private int _nestedDepthLeft; // how many more levels of nested objects are searched for a record
    private bool _hasText;
    private int _status;
    private bool _hasRequest;
    private bool _isGelf;
    private bool _isCompact; // the record is in Serilog's compact format, which omits the level Information
    private bool _isMongo;
    private bool _isClusterEvent; // a Kubernetes event: loki.source.kubernetes_events writes eventRV before the type

    private enum Key : byte
    {
        Other, Level, Severity, Word, OtelNumber, PythonNumber, Letter, Message, Log, Record, Name, Status, Request,
        Http, Gelf, Template, Priority, Packed, Text, Envelope, EventVersion, Type,
    }

    /// <summary>False if the text is not a record.</summary>
    public bool IsFound { get; private set; }

    public readonly LineLevel Level =>
        _level != LineLevel.Unknown ? _level
        : _fallback != LineLevel.Unknown ? _fallback
        : _priority != LineLevel.Unknown ? _priority
        : _isGelf ? _digit
        : _isCompact ? LineLevel.Info : LineLevel.Unknown;

    private readonly bool HasText => _hasText || !Message.IsEmpty;

    /// <summary>The level of a record that is nested in this one. If this record has its own message or event, only a
    /// record under a wrapper key such as <c>log</c> counts. Any other object is then data that the message is about,
    /// such as a ticket with a severity.</summary>
    private readonly LineLevel NestedLevel => _enveloped != LineLevel.Unknown || HasText ? _enveloped : _nested;

    /// <summary>The level is a priority that the journal or a GELF sender has given to the message.</summary>
    public readonly bool HasPriority => _level == LineLevel.Unknown && _fallback == LineLevel.Unknown && !_isCompact;

    /// <summary>The record's message, with its escapes not yet decoded.</summary>
    public ReadOnlySpan<byte> Message { get; private set; }

    /// <summary>The JSON text of the message field, if its value is an object.</summary>
    public ReadOnlySpan<byte> MessageObject { get; private set; }

    /// <summary>The HTTP status; 0 unless the record describes a request.</summary>
    public readonly int Status => _hasRequest ? _status : 0;

    /// <summary>Whether the text starts like a JSON object with a member.</summary>
    public static bool StartsJson(ReadOnlySpan<byte> text) =>
        text is [(byte)'{', ..] && text[RecordReader.SkipSpace(text, 1)..] is [(byte)'"', ..];

    public static LogRecord ReadJson(ReadOnlySpan<byte> text)
    {
        var record = new LogRecord { IsFound = true, _isMongo = text.StartsWith("{\"t\":{\"$date\""u8) };
        record.ReadObject(text, Key.Other, 0);
        return record;
    }

    /// <summary>Finds the level of a nested object that also has a message. In an object without a message, a level
    /// field could describe anything.</summary>
    public static LineLevel FindNested(ReadOnlySpan<byte> json) => ReadNested(json, DepthMax).NestedLevel;

    /// <summary>Reads a logfmt record. A text counts as a record if all its words are key=value pairs, or if its
    /// leading pairs include the level.</summary>
    public static LogRecord ReadLogfmt(ReadOnlySpan<byte> text)
    {
        var record = default(LogRecord);
        var pairs = new RecordReader(text);
        while (record._level == LineLevel.Unknown && pairs.ReadPair()) record.Take(Classify(pairs.Name), pairs.Value);
        record.IsFound = pairs.Rest.Length < text.Length && (pairs.Rest.IsEmpty || record.Level != LineLevel.Unknown);
        return record;
    }

    private static LogRecord ReadNested(ReadOnlySpan<byte> json, int depthLeft)
    {
        var record = new LogRecord { _nestedDepthLeft = depthLeft };
        record.ReadObject(json, Key.Other, 0, readsAll: true);
        return record;
    }

    /// <param name="parent">The key of this object; <see cref="Key.Other"/> at the top.</param>
    private void ReadObject(ReadOnlySpan<byte> json, Key parent, int depth, bool readsAll = false)
    {
        var members = new RecordReader(json);
        for (var isFirst = depth == 0; readsAll || _level == LineLevel.Unknown; isFirst = false)
        {
            if (!members.ReadMember()) return;
            // otelcol.exporter.loki writes the message as "body", in the first member. A later "body" can be a request
            // body.
            var isBody = isFirst && members.Name.SequenceEqual("body"u8);
            var key = isBody ? Key.Message : Within(parent, Classify(members.Name));
            _hasRequest |= key == Key.Request;
            if (!members.IsNested) Take(key, members.Value);
            else if (members.Value[0] == '{') TakeObject(key, members.Value, depth);
        }
    }

    /// <summary>Returns the meaning of a key inside a nested object. Only the level and the HTTP status are read from
    /// nested objects.</summary>
    private static Key Within(Key parent, Key key) => (parent, key) switch
    {
        (Key.Other, _) => key,
        (Key.Log or Key.Record, Key.Level) or (Key.Level, Key.Name) => Key.Level,
        (Key.Http or Key.Request, Key.Status or Key.Request or Key.Http) => key,
        _ => Key.Other,
    };

    private void TakeObject(Key key, ReadOnlySpan<byte> json, int depth)
    {
        var isWanted = key is Key.Log or Key.Record or Key.Level or Key.Http or Key.Request;
        if (isWanted && depth < DepthMax) ReadObject(json, key, depth + 1);
        if (key == Key.Message) MessageObject = json;
        if (_nestedDepthLeft == 0 || _enveloped != LineLevel.Unknown || key is Key.Request or Key.Http) return;
        var inner = ReadNested(json, _nestedDepthLeft - 1);
        var level = inner.Level != LineLevel.Unknown && inner.HasText ? inner.Level : inner.NestedLevel;
        if (key is Key.Envelope or Key.Log or Key.Record) _enveloped = level;
        else if (_nested == LineLevel.Unknown) _nested = level;
    }

    private void Take(Key key, ReadOnlySpan<byte> value)
    {
        switch (key)
        {
            case Key.Level:
                _level = LevelNames.OfValue(value);
                if (_level != LineLevel.Unknown) break;
                var number = ReadNumber(value);
                _level = OfMonolog(number);
                _digit = LevelNames.OfSyslog(number);
                break;
            case Key.Severity:
                Suggest(LevelNames.OfValue(value));
                Suggest(LevelNames.OfSyslog(ReadNumber(value)));
                break;
            case Key.Priority:
                Suggest(LevelNames.OfValue(value));
                _priority = LevelNames.OfSyslog(ReadNumber(value));
                break;
            case Key.Packed: Message = value; break;
            case Key.Text: _hasText = true; break;
            case Key.Word: Suggest(LevelNames.Find(value).Level); break;
            case Key.OtelNumber: Suggest(OfOtel(ReadNumber(value))); break;
            case Key.PythonNumber: Suggest(OfPython(ReadNumber(value))); break;
            case Key.Letter when _isMongo && value.Length is 1 or 2: _level = LevelNames.OfLetter(value[0]); break;
            case Key.Message or Key.Log when Message.IsEmpty: Message = value; break;
            case Key.Status when _status == 0: _status = AccessLine.ReadStatus(value); break;
            case Key.Request: _hasRequest = true; break;
            case Key.Gelf:
                _isGelf = true;
                Message = value;
                break;
            case Key.Template: _isCompact = true; break;
            case Key.EventVersion: _isClusterEvent = true; break;
            case Key.Type when _isClusterEvent && value.SequenceEqual("Warning"u8): _level = LineLevel.Warn; break;
        }
    }

    private void Suggest(LineLevel level)
    {
        if (_fallback == LineLevel.Unknown) _fallback = level;
    }

    private static Key Classify(ReadOnlySpan<byte> name)
    {
        if (name.SequenceEqual("level"u8)) return Key.Level;
        // Only upper-case PRIORITY is the journal's field. A lower-case "priority" usually describes a job.
        if (name.SequenceEqual("PRIORITY"u8)) return Key.Priority;
        if (name.Length > KeyLengthMax) return Key.Other;
        Span<char> lower = stackalloc char[KeyLengthMax];
        if (Ascii.ToLower(name, lower, out var length) != OperationStatus.Done) return Key.Other;
        return lower[..length] switch
        {
            "level" or "lvl" or "loglevel" or "log_level" or "log.level" or "levelname" or "level_name" or "@l"
                or "@level" or "severity_text" or "severitytext" or "error_severity" or "detected_level" => Key.Level,
            "severity" or "sev" => Key.Severity,
            "l" or "at" => Key.Word,
            "severity_number" or "severitynumber" => Key.OtelNumber,
            "levelno" => Key.PythonNumber,
            "s" => Key.Letter,
            "msg" or "message" => Key.Message,
            "log" => Key.Log,
            "_entry" => Key.Packed,
            "text" or "event" => Key.Text,
            "record" or "@fields" => Key.Record,
            "log_processed" or "json" or "jsonpayload" or "parsed" or "structured" => Key.Envelope,
            "name" => Key.Name,
            "status" or "status_code" or "statuscode" or "response_code" or "response_status" or "http_status"
                or "downstreamstatus" or "http.status_code" or "http.response.status_code" => Key.Status,
            "method" or "request" or "req" or "path" or "uri" or "url" or "request_method" or "request_uri"
                or "requestmethod" or "requestpath" or "http_method" or "http.method" or "http.request.method"
                or "httprequest" => Key.Request,
            "http" or "res" or "response" => Key.Http,
            "short_message" => Key.Gelf,
            "@mt" or "@m" => Key.Template,
            "eventrv" => Key.EventVersion,
            "type" => Key.Type,
            _ => Key.Other,
        };
    }

    private static LineLevel OfMonolog(int number) => number switch
    {
        100 => LineLevel.Debug,
        200 or 250 => LineLevel.Info,
        300 => LineLevel.Warn,
        400 => LineLevel.Error,
        500 => LineLevel.Critical,
        550 or 600 => LineLevel.Fatal,
        _ => LineLevel.Unknown,
    };

    /// <summary>Converts an OpenTelemetry severity number. Trace, debug, info, warn, error and fatal have four numbers
    /// each.</summary>
    private static LineLevel OfOtel(int number) => number switch
    {
        >= 1 and <= 20 => (LineLevel)((number + 3) / 4),
        >= 21 and <= 24 => LineLevel.Fatal,
        _ => LineLevel.Unknown,
    };

    private static LineLevel OfPython(int number) =>
        number is >= 10 and <= 50 ? (LineLevel)(number / 10 + 1) : LineLevel.Unknown;

    /// <returns>-1 unless the text is a whole number.</returns>
    private static int ReadNumber(ReadOnlySpan<byte> text) =>
        Utf8Parser.TryParse(text, out int number, out var length) && length == text.Length ? number : -1;
}
