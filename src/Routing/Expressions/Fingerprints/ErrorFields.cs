using System.Buffers;
using System.Text;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>The fields of a JSON or logfmt record that describe an error, in the spellings of common loggers. Values
/// are still escaped. Accepts truncated and malformed records.</summary>
internal ref struct ErrorFields
{
    /// <summary>The length of the longest known key, "http.response.status_code".</summary>
    private const int KeyLengthMax = 25;

    /// <summary>The deepest nesting that is read, enough for <c>context.exception.class</c>.</summary>
    private const int DepthMax = 3;

    private int _messageRank;
    private int _stackRank;

    private enum Key : byte
    {
        Other, Template, Message, Event, Error, Stack, Type, ErrorType, Method, Path, Request, Status, Group,
    }

    /// <summary>The whole record.</summary>
    public ReadOnlySpan<byte> Text { get; private set; }

    public ReadOnlySpan<byte> Message { get; set; }

    /// <summary>The text of the error that the message reports.</summary>
    public ReadOnlySpan<byte> Error { get; private set; }

    /// <summary>The class name of the error that the message reports.</summary>
    public ReadOnlySpan<byte> Type { get; private set; }

    /// <summary>The multi-line value that is most likely a stack trace.</summary>
    public ReadOnlySpan<byte> Stack { get; private set; }

    public ReadOnlySpan<byte> Method { get; private set; }

    public ReadOnlySpan<byte> Path { get; private set; }

    /// <summary>The HTTP status; 0 if the record has none.</summary>
    public int Status { get; private set; }

    /// <summary>A hash of the names of the top-level fields, independent of their order.</summary>
    public ulong NamesHash { get; private set; }

    public readonly bool IsRequest => Status != 0 && !Method.IsEmpty && !Path.IsEmpty;

    public static ErrorFields Read(ReadOnlySpan<byte> text)
    {
        var fields = new ErrorFields { Text = text };
        if (text is [(byte)'{', ..]) fields.ReadObject(text, isError: false, depth: 0);
        else fields.ReadPairs(text);
        return fields;
    }

    /// <summary>Finds a string in a JSON record, at any depth.</summary>
    /// <param name="key">The key with its quotes and colon. It cannot match inside a string, where the quotes would be
    /// escaped.</param>
    /// <returns>The value, with its escapes not yet decoded; empty if the key is missing or its value is not a
    /// string.</returns>
    public static ReadOnlySpan<byte> FindString(ReadOnlySpan<byte> json, scoped ReadOnlySpan<byte> key)
    {
        var at = json.IndexOf(key);
        var value = at < 0 ? default : json[RecordReader.SkipSpace(json, at + key.Length)..];
        return value is [(byte)'"', ..] ? value[1..RecordReader.FindQuote(value, 1)] : default;
    }

    /// <summary>Finds the text of an error under the key <c>err</c> or <c>error</c>, at any depth of a one-line JSON
    /// record. If the value is an object, returns its <c>message</c>, or else its <c>code</c>, because
    /// <c>JSON.stringify</c> drops the message of a Node.js error.</summary>
    /// <returns>The text, with its escapes not yet decoded; empty if there is none.</returns>
    public static ReadOnlySpan<byte> FindNestedError(ReadOnlySpan<byte> text)
    {
        var key = text.IndexOf("\"err\":"u8) >= 0 ? "\"err\":"u8 : "\"error\":"u8;
        var at = text.IndexOf(key);
        if (at < 0 || text.Contains((byte)'\n')) return default;
        var value = text[RecordReader.SkipSpace(text, at + key.Length)..];
        if (value is not [(byte)'{', ..]) return FindString(text, key);
        var error = value[..RecordReader.SkipNested(value, 0)];
        var message = FindString(error, "\"message\":"u8);
        return message.IsEmpty ? FindString(error, "\"code\":"u8) : message;
    }

    /// <summary>Finds the message in a line that is a printed Python dictionary, such as <c>{'message': 'Payment
    /// failed'}</c>. The fingerprint would otherwise skip that message, because it treats quoted text as variable
    /// data.</summary>
    /// <returns>Empty if the line is not such a dictionary, or has no message.</returns>
    public static ReadOnlySpan<byte> FindDictionaryMessage(ReadOnlySpan<byte> text)
    {
        if (!text.StartsWith("{'"u8)) return default;
        var key = text.IndexOf("'message': "u8) >= 0 ? "'message': "u8
            : text.IndexOf("'msg': "u8) >= 0 ? "'msg': "u8 : "'event': "u8;
        var at = text.IndexOf(key);
        if (at < 0 || text[(at + key.Length)..] is not [((byte)'\'' or (byte)'"') and var quote, .. var value])
            return default;
        var length = value.IndexOf(quote);
        return length < 0 ? value : value[..length];
    }

    private void ReadPairs(ReadOnlySpan<byte> text)
    {
        var pairs = new RecordReader(text);
        while (pairs.ReadPair())
        {
            NamesHash += StableHash.Add(0, pairs.Name);
            Take(Classify(pairs.Name), pairs.Value, depth: 0);
        }

        if (Message.IsEmpty) Message = pairs.Rest;
    }

    /// <param name="isError">The object describes an error, so its message is not that of the record.</param>
    private void ReadObject(ReadOnlySpan<byte> json, bool isError, int depth)
    {
        for (var members = new RecordReader(json); members.ReadMember();)
        {
            if (depth == 0) NamesHash += StableHash.Add(0, members.Name);
            var key = Classify(members.Name);
            var value = members.Value;
            if (!members.IsNested) Take(isError ? WithinError(key) : key, value, depth);
            else if (depth < DepthMax && key is Key.Error or Key.Group or Key.Request or Key.Path or Key.Message)
            {
                // In a list of errors, only the first is read.
                if (value[0] == '[') value = value[RecordReader.SkipSpace(value, 1)..];
                if (value is [(byte)'{', ..]) ReadObject(value, isError || key == Key.Error, depth + 1);
            }
        }
    }

    private static Key WithinError(Key key) => key switch
    {
        Key.Message => Key.Error,
        Key.Type => Key.ErrorType,
        Key.Error or Key.ErrorType or Key.Stack => key,
        _ => Key.Other,
    };

    private void Take(Key key, ReadOnlySpan<byte> value, int depth)
    {
        if (value.IsEmpty) return;
        switch (key)
        {
            case Key.Template or Key.Message or Key.Event:
                var rank = (DepthMax - depth) * 3 + (key == Key.Template ? 3 : key == Key.Message ? 2 : 1);
                if (rank <= _messageRank) break;
                Message = value;
                _messageRank = rank;
                break;
            case Key.Error:
                if (Error.IsEmpty && !LevelWords.IsNothing(value) && !value.SequenceEqual("true"u8)) Error = value;
                OfferStack(value, rank: 2);
                break;
            case Key.Stack: OfferStack(value, rank: 3); break;
            case Key.ErrorType when Type.IsEmpty: Type = value; break;
            case Key.Method when Method.IsEmpty: Method = value; break;
            case Key.Path when Path.IsEmpty: Path = value; break;
            case Key.Status when Status == 0: Status = AccessLine.ReadStatus(value); break;
            case Key.Request when Path.IsEmpty:
                var request = new AccessLine(value, default);
                if (!request.Method.IsEmpty) Method = request.Method;
                Path = request.Method.IsEmpty && value[0] == '/' ? value : request.Target;
                break;
            case Key.Other: OfferStack(value, rank: 1); break;
        }
    }

    private void OfferStack(ReadOnlySpan<byte> value, int rank)
    {
        if (rank <= _stackRank || value.IndexOf(@"\n"u8) < 0) return;
        Stack = value;
        _stackRank = rank;
    }

    private static Key Classify(ReadOnlySpan<byte> name)
    {
        if (name.Length > KeyLengthMax) return Key.Other;
        Span<char> lower = stackalloc char[KeyLengthMax];
        if (Ascii.ToLower(name, lower, out var length) != OperationStatus.Done) return Key.Other;
        return lower[..length] switch
        {
            "@mt" or "messagetemplate" => Key.Template,
            "msg" or "message" or "@message" or "@m" or "short_message" or "exc_value" => Key.Message,
            "event" or "log" or "body" or "text" => Key.Event,
            "err" or "error" or "errors" or "exception" or "thrown" or "error.message" or "exception.message"
                or "error_message" or "errormessage" or "errmsg" or "reason" or "cause" => Key.Error,
            "stack" or "stacktrace" or "stack_trace" or "trace" or "traceback" or "backtrace" or "exc_info" or "@x"
                or "error.stack" or "error.stack_trace" or "exception.stacktrace" or "errorverbose"
                or "full_message" => Key.Stack,
            "type" or "class" or "name" or "kind" => Key.Type,
            "exc_type" or "error.type" or "error.kind" or "exception.type" or "error_type" or "errortype"
                or "exception_class" or "error_class" => Key.ErrorType,
            "method" or "request_method" or "requestmethod" or "http_method" or "http.method"
                or "http.request.method" => Key.Method,
            "path" or "uri" or "url" or "request_uri" or "requestpath" or "request_path" or "requesturl" or "url.path"
                or "http.target" or "http.url" or "http.route" => Key.Path,
            "request" => Key.Request,
            "status" or "status_code" or "statuscode" or "response_code" or "response_status" or "http_status"
                or "downstreamstatus" or "http.status_code" or "http.response.status_code" => Key.Status,
            "context" or "extra" or "fields" or "attributes" or "attr" or "properties" or "req" or "res"
                or "response" or "http" or "httprequest" => Key.Group,
            _ => Key.Other,
        };
    }
}
