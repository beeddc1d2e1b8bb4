using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.Tests.Collect.OpenTelemetry;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>A fault trial of a source that listens on <see cref="Port"/>.</summary>
public abstract class ReceiverTrial : InputTrial
{
    protected const string Get = "GET / HTTP/1.0\r\n\r\n", Post = "POST /v1/logs HTTP/1.0\r\n\r\n";

    private static readonly HttpClient Client = new(new SocketsHttpHandler { UseProxy = false });

    protected int Port { get; } = LoopbackPort.Pick();

    protected string Tls => $"cert_file = \"{Folder.FullName}/tls.crt\"\nkey_file = \"{Folder.FullName}/tls.key\"";

    protected void WriteCertificate()
    {
        using var own = new OwnCertificate("localhost");
        File.Copy(own.CertificateFile, Path.Combine(Folder.FullName, "tls.crt"));
        File.Copy(own.KeyFile, Path.Combine(Folder.FullName, "tls.key"));
    }

    protected async Task ListenAsync(string source, string rate = Fast)
    {
        await StartAsync(source + Pipeline(rate));
        await UntilAsync("the listener", () =>
            Running.Running().Any(one => one.Health.Message.StartsWith("listens", StringComparison.Ordinal)));
    }

    protected async Task CheckPortInUseAsync(string source, SocketType type = SocketType.Stream)
    {
        using (var other = new Socket(AddressFamily.InterNetwork, type, ProtocolType.Unspecified))
        {
            other.Bind(new IPEndPoint(IPAddress.Loopback, Port));
            if (type == SocketType.Stream) other.Listen();
            await StartAsync(source + Pipeline());
            await ExpectProblemsAsync("listener.address_in_use");
        }

        Assert.Equal($"127.0.0.1:{Port}", Assert.Single(Faults).Subject);
        await ExpectHealthyAsync();
    }

    /// <summary>A scan is no problem. A sender that keeps failing is one, until some time after it gives up.</summary>
    [Provokes("listener.handshake_failed")]
    protected async Task CheckFailedHandshakesAsync()
    {
        for (var i = 0; i < 5; i++) await ConnectAsync(Post);
        EachStep = () => ConnectAsync("");
        await StayHealthyAsync(Long);

        EachStep = () => ConnectAsync(Post);
        await ExpectProblemsAsync("listener.handshake_failed");
        StopSending();
        Step = TimeSpan.FromSeconds(30);
        await ExpectHealthyAsync();
    }

    /// <summary>Sends the text on a new connection, and waits until the listener closes it.</summary>
    protected async Task ConnectAsync(string text)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, Port);
        if (text.Length == 0) return;
        await socket.SendAsync(Encoding.UTF8.GetBytes(text));
        await Task.WhenAny(socket.ReceiveAsync(new byte[1024])).WaitAsync(Signals.Patience);
    }

    protected Task PostAsync(string path, string json, string? token = null) =>
        SendAsync(path, new StringContent(json, Encoding.UTF8, "application/json"), token, HttpVersion.Version11);

    protected async Task SendAsync(string path, HttpContent content, string? token, Version version)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://127.0.0.1:{Port}{path}")
        {
            Content = content, Version = version, VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        if (token is not null) request.Headers.Authorization = new("Bearer", token);
        using var response = await Client.SendAsync(request);
    }

    /// <summary>Sends one request at a time, while the clock goes on.</summary>
    protected void KeepSending(Func<Task> send)
    {
        var sending = Task.CompletedTask;
        EachStep = () => Task.WhenAny(sending = sending.IsCompleted ? send() : sending, Task.Delay(20));
    }
}
