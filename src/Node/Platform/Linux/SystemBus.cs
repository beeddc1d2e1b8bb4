using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;

namespace Weir.Node.Platform.Linux;

/// <summary>A method of an object on the message bus.</summary>
/// <param name="Path">Of the object, <c>/org/freedesktop/systemd1</c>.</param>
/// <param name="Interface">That has the method.</param>
/// <param name="Member">The method.</param>
/// <param name="Arguments">All of them texts.</param>
internal readonly record struct BusCall(string Path, string Interface, string Member, params string[] Arguments)
{
    /// <summary>Asks for a property.</summary>
    /// <param name="path">Of the object.</param>
    /// <param name="owner">The interface that has it.</param>
    /// <param name="name">The property's.</param>
    public static BusCall Get(string path, string owner, string name) =>
        new(path, "org.freedesktop.DBus.Properties", "Get", owner, name);
}

/// <summary>A connection to the system's message bus (D-Bus), for calls to one service.</summary>
/// <seealso href="https://dbus.freedesktop.org/doc/dbus-specification.html"/>
internal sealed class SystemBus : IDisposable
{
    private const int HeadBytes = 16; // up to the length of the fields
    private const int MessageBytesMax = 128 * 1024 * 1024; // the protocol's limit
    private const byte LittleEndian = (byte)'l';
    private const byte MethodCall = 1;
    private const byte MethodReturn = 2;
    private const byte MethodError = 3;

    private readonly NetworkStream _stream;
    private readonly string _service;
    private uint _serial;

    private SystemBus(Socket socket, string service) =>
        (_stream, _service) = (new NetworkStream(socket, ownsSocket: true), service);

    /// <param name="address">Of the bus, <c>/run/dbus/system_bus_socket</c>.</param>
    /// <param name="service">That is called, <c>org.freedesktop.systemd1</c>.</param>
    /// <param name="cancel">Gives up.</param>
    /// <exception cref="IOException">Nobody listens there, or the bus does not take this user.</exception>
    public static async Task<SystemBus> ConnectAsync(string address, string service, CancellationToken cancel)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(address), cancel);
        }
        catch (SocketException refused)
        {
            socket.Dispose();
            throw new IOException($"{address}: {refused.Message}", refused);
        }

        var bus = new SystemBus(socket, service);
        var isGreeted = false;
        try
        {
            await bus.GreetAsync(cancel);
            isGreeted = true;
            return bus;
        }
        finally
        {
            if (!isGreeted) bus.Dispose();
        }
    }

    /// <summary>Calls methods, all at once.</summary>
    /// <returns>What each answered, in the order of the calls; null where it failed.</returns>
    /// <exception cref="IOException">The bus went away.</exception>
    public Task<byte[]?[]> CallAsync(IReadOnlyList<BusCall> calls, CancellationToken cancel) =>
        AskAsync(_service, calls, cancel);

    public void Dispose() => _stream.Dispose();

    private async Task GreetAsync(CancellationToken cancel)
    {
        // An empty answer to the server's question leaves it to the kernel who this is.
        await _stream.WriteAsync("\0AUTH EXTERNAL\r\nDATA\r\nBEGIN\r\n"u8.ToArray(), cancel);
        while (await ReadLineAsync(cancel) is var line && !line.StartsWith("OK ", StringComparison.Ordinal))
        {
            if (!line.StartsWith("DATA", StringComparison.Ordinal))
                throw new IOException($"the message bus does not take this user: {line}");
        }

        var hello = new BusCall("/org/freedesktop/DBus", "org.freedesktop.DBus", "Hello");
        await AskAsync("org.freedesktop.DBus", [hello], cancel);
    }

    private async Task<byte[]?[]> AskAsync(string service, IReadOnlyList<BusCall> calls, CancellationToken cancel)
    {
        var first = _serial + 1;
        using (var requests = new MemoryStream())
        {
            foreach (var call in calls) Write(requests, call, service, ++_serial);
            await _stream.WriteAsync(requests.GetBuffer().AsMemory(0, (int)requests.Length), cancel);
        }

        var answers = new byte[]?[calls.Count];
        for (var missing = calls.Count; missing > 0;)
        {
            var (type, replyTo, body) = await ReadAsync(cancel);
            // Signals come in between.
            if (type is not (MethodReturn or MethodError) || replyTo < first || replyTo > _serial) continue;
            answers[replyTo - first] = type == MethodReturn ? body : null;
            missing--;
        }

        return answers;
    }

    private async Task<string> ReadLineAsync(CancellationToken cancel)
    {
        var line = new StringBuilder();
        var one = new byte[1];
        while (true)
        {
            await _stream.ReadExactlyAsync(one, cancel);
            if (one[0] == '\n') return line.ToString().TrimEnd('\r');
            line.Append((char)one[0]);
        }
    }

    private async Task<(byte Type, uint ReplyTo, byte[] Body)> ReadAsync(CancellationToken cancel)
    {
        var head = new byte[HeadBytes];
        await _stream.ReadExactlyAsync(head, cancel);
        var bodyBytes = BinaryPrimitives.ReadUInt32LittleEndian(head.AsSpan(4));
        var fieldBytes = BinaryPrimitives.ReadUInt32LittleEndian(head.AsSpan(12));
        if (head[0] != LittleEndian || bodyBytes > MessageBytesMax || fieldBytes > MessageBytesMax)
            throw new IOException("the message bus sent something that is not a message");
        var fields = new byte[(fieldBytes + 7) & ~7u]; // the body begins at a multiple of eight
        await _stream.ReadExactlyAsync(fields, cancel);
        var body = new byte[bodyBytes];
        await _stream.ReadExactlyAsync(body, cancel);
        return (head[1], FindReplySerial(fields.AsSpan(0, (int)fieldBytes)), body);
    }

    private static uint FindReplySerial(ReadOnlySpan<byte> fields)
    {
        const byte ReplySerial = 5;
        var reader = new BusReader(fields);
        while (!reader.IsAtEnd)
        {
            reader.Align(8);
            var field = reader.ReadByte();
            var type = reader.ReadSignature();
            if (field == ReplySerial) return reader.ReadUInt32();
            if (type == "g") reader.ReadSignature();
            else if (type == "u") reader.ReadUInt32();
            else reader.ReadString();
        }

        return 0;
    }

    private static void Write(MemoryStream stream, BusCall call, string service, uint serial)
    {
        const byte PathField = 1, InterfaceField = 2, MemberField = 3, DestinationField = 6, SignatureField = 8;
        var body = new BusWriter();
        foreach (var argument in call.Arguments) body.WriteString(argument);
        var fields = new BusWriter();
        WriteField(PathField, "o", call.Path);
        WriteField(InterfaceField, "s", call.Interface);
        WriteField(MemberField, "s", call.Member);
        WriteField(DestinationField, "s", service);
        if (call.Arguments.Length > 0)
        {
            fields.Align(8);
            fields.WriteByte(SignatureField);
            fields.WriteSignature("g");
            fields.WriteSignature(new string('s', call.Arguments.Length));
        }

        var head = new BusWriter();
        head.WriteByte(LittleEndian);
        head.WriteByte(MethodCall);
        head.WriteByte(0);
        head.WriteByte(1); // version of the protocol
        head.WriteUInt32((uint)body.Length);
        head.WriteUInt32(serial);
        head.WriteUInt32((uint)fields.Length);
        fields.Align(8);
        head.CopyTo(stream);
        fields.CopyTo(stream);
        body.CopyTo(stream);

        void WriteField(byte field, string type, string value)
        {
            fields.Align(8);
            fields.WriteByte(field);
            fields.WriteSignature(type);
            fields.WriteString(value);
        }
    }
}
