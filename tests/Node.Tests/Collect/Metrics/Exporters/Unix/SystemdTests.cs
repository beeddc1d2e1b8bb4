using System.Net.Sockets;
using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.Tests.Operate.Configuration;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Unix;

public sealed class SystemdTests : IDisposable
{
    private readonly HostTree _host = new();

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task Units_are_shown_with_their_states_and_types()
    {
        using var systemd = new ScriptedSystemd(_host, ("ssh.service", "active"), ("bad.service", "failed"),
            ("dev-sda.device", "active"));

        var page = await HostTree.ReadAsync(_host.Options("systemd") with
        {
            Systemd = new SystemdOptions { EnableRestarts = true },
        });

        Assert.Contains("node_systemd_version{version=\"252.5-2\"} 252.5\n", page, StringComparison.Ordinal);
        Assert.Contains("node_systemd_system_running 1\n", page, StringComparison.Ordinal);
        Assert.Contains("node_systemd_units{state=\"active\"} 2\n", page, StringComparison.Ordinal);
        Assert.Contains(
            "node_systemd_unit_state{name=\"bad.service\",state=\"failed\",type=\"notify\"} 1\n", page,
            StringComparison.Ordinal);
        Assert.Contains("node_systemd_service_restart_total{name=\"ssh.service\"} 3\n", page, StringComparison.Ordinal);
        Assert.DoesNotContain("dev-sda", page, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("systemd { enable_restarts = true }", "node_systemd_service_restart_total{name=\"a.service\"} 3", true)]
    [InlineData("systemd { start_time = true }", "node_systemd_unit_start_time_seconds{name=\"a.service\"}", true)]
    [InlineData("systemd { task_metrics = true }", "node_systemd_unit_tasks_current{name=\"a.service\"} 3", true)]
    [InlineData("systemd { unit_exclude = `a.+` }", "name=\"b.device\"", true)]
    [InlineData("systemd { unit_exclude = `a.+` }", "name=\"a.service\"", false)]
    [InlineData("systemd { unit_include = `service` }", "name=\"a.service\"", false)] // the whole name has to match
    public async Task Arguments_choose_units_and_what_is_said_of_them(string block, string part, bool isShown)
    {
        async Task<bool> ShowsAsync(string arguments)
        {
            using var host = new HostTree();
            using var systemd = new ScriptedSystemd(host, ("a.service", "active"), ("b.device", "active"));
            var written = ComponentText.Read<UnixOptions>($"prometheus.exporter.unix \"t\" {{ {arguments} }}");
            var page = await HostTree.ReadAsync(host.Options("systemd") with { Systemd = written.Systemd });
            return page.Contains(part, StringComparison.Ordinal);
        }

        Assert.Equal((!isShown, isShown), (await ShowsAsync(""), await ShowsAsync(block)));
    }

    [Fact]
    public async Task A_host_without_systemd_lacks_its_metrics_and_no_others()
    {
        _host.With("run/dbus/system_bus_socket", "no socket\n").With("proc/loadavg", "1 2 3\n");

        var page = await _host.ReadAsync("loadavg", "systemd");

        Assert.StartsWith("node_load1 1\n", page, StringComparison.Ordinal);
        Assert.EndsWith("node_scrape_collector_success{collector=\"systemd\"} 0\n", page, StringComparison.Ordinal);
    }

    /// <summary>A message bus on which systemd answers. What goes over the wire was compared with a real bus.</summary>
    internal sealed class ScriptedSystemd : IDisposable
    {
        private readonly (string Name, string State)[] _units;
        private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

        public ScriptedSystemd(HostTree host, params (string Name, string State)[] units)
        {
            _units = units;
            Directory.CreateDirectory($"{host.Root}/run/dbus");
            _listener.Bind(new UnixDomainSocketEndPoint($"{host.Root}/run/dbus/system_bus_socket"));
            _listener.Listen();
            _ = ServeAsync();
        }

        public string SystemState { get; init; } = "running";

        public void Dispose() => _listener.Dispose();

        private async Task ServeAsync()
        {
            using var stream = new NetworkStream(await _listener.AcceptAsync(), ownsSocket: true);
            while (await ReadLineAsync(stream) != "BEGIN")
                await stream.WriteAsync("OK 0123456789abcdef0123456789abcdef\r\n"u8.ToArray());
            var head = new byte[16];
            while (await stream.ReadAtLeastAsync(head, head.Length, throwOnEndOfStream: false) == head.Length)
            {
                var (bodyBytes, serial, fieldBytes) = (
                    BitConverter.ToInt32(head, 4), BitConverter.ToUInt32(head, 8), BitConverter.ToInt32(head, 12));
                var rest = new byte[((fieldBytes + 7) & ~7) + bodyBytes];
                await stream.ReadExactlyAsync(rest);
                await stream.WriteAsync(Answer(serial, AskedFor(rest, bodyBytes)));
            }
        }

        private static async Task<string> ReadLineAsync(Stream stream)
        {
            var (line, one) = ("", new byte[1]);
            while (!line.EndsWith('\n'))
            {
                await stream.ReadExactlyAsync(one);
                line += (char)one[0];
            }

            return line.TrimEnd();
        }

        /// <returns>The property that a call asks for, "Hello" for the greeting, or "" for another method.</returns>
        private static string AskedFor(byte[] message, int bodyBytes)
        {
            if (bodyBytes == 0) return message.AsSpan().IndexOf("Hello"u8) >= 0 ? "Hello" : "";
            var arguments = new BusReader(message.AsSpan(message.Length - bodyBytes));
            arguments.ReadString();
            return arguments.ReadString();
        }

        private byte[] Answer(uint serial, string property)
        {
            var body = new BusWriter();
            if (property.Length == 0)
            {
                WriteUnits(body);
            }
            else if (property == "Hello")
            {
                body.WriteString(":1.1");
            }
            else if (property is "NRestarts" or "TasksCurrent" or "ActiveEnterTimestamp")
            {
                body.WriteSignature("u");
                body.WriteUInt32(3);
            }
            else
            {
                body.WriteSignature("s");
                body.WriteString(property switch
                {
                    "Version" => "252.5-2", "SystemState" => SystemState, "Type" => "notify", _ => "",
                });
            }

            var message = new BusWriter();
            foreach (var value in (byte[])[(byte)'l', 2, 0, 1]) message.WriteByte(value);
            message.WriteUInt32((uint)body.Length);
            message.WriteUInt32(1);
            var signature = property switch { "" => "a(ssssssouso)", "Hello" => "s", _ => "v" };
            message.WriteUInt32((uint)(14 + signature.Length)); // two fields: what this answers, and with what
            message.WriteByte(5);
            message.WriteSignature("u");
            message.WriteUInt32(serial);
            message.WriteByte(8);
            message.WriteSignature("g");
            message.WriteSignature(signature);
            message.Align(8);
            using var bytes = new MemoryStream();
            message.CopyTo(bytes);
            body.CopyTo(bytes);
            return bytes.ToArray();
        }

        private void WriteUnits(BusWriter body)
        {
            var units = new BusWriter();
            foreach (var (name, state) in _units)
            {
                units.Align(8);
                foreach (var text in (string[])[name, "", "loaded", state, "", "", $"/{name}"]) units.WriteString(text);
                units.WriteUInt32(0);
                units.WriteString("");
                units.WriteString("/");
            }

            body.WriteUInt32((uint)units.Length);
            body.Align(8);
            using var bytes = new MemoryStream();
            units.CopyTo(bytes);
            foreach (var value in bytes.ToArray()) body.WriteByte(value);
        }
    }
}
