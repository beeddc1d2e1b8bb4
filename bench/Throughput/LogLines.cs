using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Weir.Bench.Throughput;

/// <summary>JSON log lines of a fixed length as a web service writes them: the same for the same seed, apart
/// from their times. Each has a random id of 128 bits, so no two are alike.</summary>
internal sealed class LogLines(int lineBytes, int seed)
{
    private static readonly string[] Levels = ["info", "info", "info", "info", "info", "warn", "debug", "error"];
    private static readonly string[] Methods = ["GET", "GET", "GET", "POST", "PUT", "DELETE"];
    private static readonly string[] Paths =
        ["/api/v1/orders", "/api/v1/users", "/api/v1/cart", "/healthz", "/login", "/api/v1/search"];

    private const string TimeName = "{\"ts\":\"";

    private const string Message =
        "request handled by upstream after routing through the gateway and the cache layer ";

    private readonly Random _random = new(seed);
    private readonly StringBuilder _line = new(512);

    // Lines over 30 minutes old would measure the pacing of late streams.
    private readonly DateTime _start = TimeProvider.System.GetUtcNow().UtcDateTime;

    public DateTime GetTime(long number) => _start.AddMicroseconds(number * 137);

    /// <summary>The next line, without its newline, with a current time.</summary>
    public string Next(long number) => Next(number, GetTime(number));

    /// <summary>The next line, without its newline. It begins with the time: see <see cref="TimeOf"/>.</summary>
    public string Next(long number, DateTime time)
    {
        _line.Clear();
        Append($"{TimeName}{time:O}\",\"level\":\"{Pick(Levels)}\",");
        Append($"\"app\":\"shop\",\"n\":{number},\"method\":\"{Pick(Methods)}\",\"path\":\"{Pick(Paths)}\",");
        Append($"\"status\":{200 + _random.Next(4) * 100},\"ms\":{_random.Next(2000)},");
        Append($"\"id\":\"{_random.NextInt64():x16}{_random.NextInt64():x16}\",");
        Append($"\"user\":{_random.Next(100_000)},\"msg\":\"");
        while (_line.Length < lineBytes - 2) _line.Append(Message[_line.Length % Message.Length]);
        _line.Length = lineBytes - 2;
        return _line.Append("\"}").ToString();
    }

    /// <summary>The next line of a Java service's log. Of 50 lines, 10 are a stack trace and one has a password.
    /// </summary>
    public string NextJava(long number)
    {
        if (number % 50 == 20) return $"java.lang.IllegalStateException: no order {_random.Next()}";
        if (IsStackTrace(number))
            return $"\tat com.example.shop.orders.OrderService.process(OrderService.java:{_random.Next(900)})";
        _line.Clear();
        Append($"{DateTime.UnixEpoch.AddYears(56).AddMilliseconds(number):yyyy-MM-dd HH:mm:ss.fff} ");
        var level = IsStackTrace(number + 1) ? "ERROR" : Pick(Levels).ToUpperInvariant();
        Append($"{level,-5} [http-nio-8080-exec-{_random.Next(200)}] ");
        Append($"com.example.shop.orders.OrderController - {Pick(Methods)} {Pick(Paths)} ");
        Append($"id={_random.NextInt64():x16} {(number % 50 == 7 ? "password" : "user")}={_random.Next()} ");
        while (_line.Length < lineBytes) _line.Append(Message[_line.Length % Message.Length]);
        return _line.ToString();
    }

    /// <summary>Whether a line of <see cref="NextJava"/> continues the entry before it.</summary>
    public static bool IsStackTrace(long number) => number % 50 is >= 20 and < 30;

    /// <summary>When a line was written, as it says itself.</summary>
    public static DateTime TimeOf(ReadOnlySpan<byte> line) =>
        Utf8Parser.TryParse(line[TimeName.Length..], out DateTime time, out _, 'O')
            ? time : throw new InvalidDataException("a line without its time");

    /// <summary>The number that a line was created with.</summary>
    public static long ParseNumber(ReadOnlySpan<byte> line) =>
        Utf8Parser.TryParse(line[(line.IndexOf("\"n\":"u8) + 4)..], out long number, out _)
            ? number : throw new InvalidDataException("a line without its number");

    private void Append(FormattableString text) => _line.Append(text.ToString(CultureInfo.InvariantCulture));

    private string Pick(string[] values) => values[_random.Next(values.Length)];
}
