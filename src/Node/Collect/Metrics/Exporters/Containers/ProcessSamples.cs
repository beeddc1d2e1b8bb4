using System.Buffers.Text;
using Weir.Node.OperatingSystem.Linux;
using static Weir.Node.Collect.Metrics.Exporters.Containers.ContainerFamilies;
using Kinds = Weir.Node.Collect.Metrics.Exporters.Containers.ContainerMetricKinds;

namespace Weir.Node.Collect.Metrics.Exporters.Containers;

/// <summary>Writes the container metrics that come from its processes rather than its cgroup: network, open files and
/// limits.</summary>
/// <param name="proc">The path of the host's <c>/proc</c>.</param>
internal sealed class ProcessSamples(FamilyPage page, Kinds kinds, string proc)
{
    // The names of the TCP states, in the order of the kernel's state numbers, which start at 1.
    private static readonly string[] ConnectionStates =
    [
        "established", "synsent", "synrecv", "finwait1", "finwait2", "timewait", "close", "closewait", "lastack",
        "listen", "closing",
    ];

    private readonly byte[] _entries = new byte[32 * 1024];
    private readonly byte[] _link = new byte[64];
    private readonly NameTable _names = new();
    private byte[] _text = new byte[16 * 1024];

    /// <summary>Set when open files or sockets were omitted for lack of a permission.</summary>
    public bool IsDenied { get; set; }

    /// <summary>Writes the statistics of a process's network namespace.</summary>
    /// <param name="id">The PID of the container's main process, or 1 for the host.</param>
    public void AddNetwork(SampleLabels labels, int id)
    {
        if (!KernelFolder.TryOpen($"{proc}/{id}", out var process)) return;
        using (process)
        {
            if (kinds.HasFlag(Kinds.Network) && process.TryRead("net/dev"u8, ref _text, out var text))
                AddInterfaces(labels, text);
            if (kinds.HasFlag(Kinds.Connections))
            {
                AddConnections(labels, Connections, process, "net/tcp"u8);
                AddConnections(labels, Connections6, process, "net/tcp6"u8);
            }

            if (!kinds.HasFlag(Kinds.Datagrams)) return;
            AddDatagrams(labels, Datagrams, process, "net/udp"u8);
            AddDatagrams(labels, Datagrams6, process, "net/udp6"u8);
        }
    }

    /// <summary>Writes the numbers of processes, open files and sockets, and the limit for open files.</summary>
    public void AddProcesses(SampleLabels labels, IReadOnlyList<int> processes)
    {
        var (files, sockets, hasFiles, hasSockets) = (0, 0, true, true);
        foreach (var id in processes)
        {
            if (!KernelFolder.TryOpen($"{proc}/{id}/fd", out var open))
            {
                if (AccessErrors.WasDenied) hasFiles = hasSockets = false;
                continue;
            }

            using (open)
            {
                foreach (var file in open.ReadNames(_entries))
                {
                    files++;
                    var target = open.ReadLink(file, _link);
                    if (target.IsEmpty && AccessErrors.WasDenied) hasSockets = false;
                    else if (target.StartsWith("socket:"u8)) sockets++;
                }
            }
        }

        page.Add(ProcessCount, processes.Count, labels.With());
        if (hasFiles) page.Add(OpenFiles, files, labels.With());
        if (hasSockets) page.Add(Sockets, sockets, labels.With());
        else IsDenied = true;
        if (processes.Count == 0 || !KernelFolder.TryOpen($"{proc}/{processes[0]}", out var first)) return;
        using (first)
        {
            if (!first.TryRead("limits"u8, ref _text, out var limits)) return;
            var isLimited = KernelFields.TryFind(limits, "Max open files"u8, out var most);
            page.Add(Limits, isLimited ? most : -1, labels.With(("ulimit", "max_open_files")));
        }
    }

    // Parses lines such as "eth0: 1500 10 0 0 0 0 0 0 900 8 0 0 0 0 0 0", after two header lines.
    private void AddInterfaces(SampleLabels labels, ReadOnlySpan<byte> text)
    {
        foreach (var range in text.Split((byte)'\n'))
        {
            var line = text[range];
            var colon = line.IndexOf((byte)':');
            if (colon < 0) continue;
            var name = line[..colon].Trim((byte)' ');
            // As in cAdvisor, skip loopback and the host side of container networks, which would double the traffic.
            if (name.StartsWith("lo"u8) || name.StartsWith("veth"u8) || name.StartsWith("docker"u8)) continue;
            var device = ("interface", _names.Get(name));
            var fields = new KernelFields(line[(colon + 1)..]);
            page.Add(ReceivedBytes, fields.NextNumber(), labels.With(device));
            page.Add(ReceivedPackets, fields.NextNumber(), labels.With(device));
            page.Add(ReceiveErrors, fields.NextNumber(), labels.With(device));
            page.Add(ReceiveDropped, fields.NextNumber(), labels.With(device));
            fields.Skip(4);
            page.Add(SentBytes, fields.NextNumber(), labels.With(device));
            page.Add(SentPackets, fields.NextNumber(), labels.With(device));
            page.Add(SendErrors, fields.NextNumber(), labels.With(device));
            page.Add(SendDropped, fields.NextNumber(), labels.With(device));
        }
    }

    // Parses lines such as "0: 0100007F:1F90 00000000:0000 0A …", after a header. The fourth field is the state.
    private void AddConnections(SampleLabels labels, Family family, KernelFolder process, ReadOnlySpan<byte> file)
    {
        if (!process.TryRead(file, ref _text, out var text)) return;
        Span<int> counts = stackalloc int[ConnectionStates.Length];
        counts.Clear();
        foreach (var range in text.Split((byte)'\n'))
        {
            var fields = new KernelFields(text[range]);
            fields.Skip(3);
            if (Utf8Parser.TryParse(fields.Next(), out int state, out _, 'x') && state > 0 && state <= counts.Length)
                counts[state - 1]++;
        }

        for (var i = 0; i < counts.Length; i++)
            page.Add(family, counts[i], labels.With(("tcp_state", ConnectionStates[i])));
    }

    // Parses /proc/PID/net/udp or udp6, which has a line for each socket. The fifth field has the send and receive
    // queue sizes in hexadecimal, and the last field is the number of dropped datagrams.
    private void AddDatagrams(SampleLabels labels, Family family, KernelFolder process, ReadOnlySpan<byte> file)
    {
        if (!process.TryRead(file, ref _text, out var text)) return;
        var (sockets, dropped, receiving, sending) = (0, 0L, 0L, 0L);
        foreach (var range in text.Split((byte)'\n'))
        {
            var fields = new KernelFields(text[range]);
            fields.Skip(4);
            var queues = fields.Next();
            var colon = queues.IndexOf((byte)':');
            if (colon < 0 || !Utf8Parser.TryParse(queues, out long toSend, out _, 'x')
                || !Utf8Parser.TryParse(queues[(colon + 1)..], out long received, out _, 'x')) continue;
            fields.Skip(7);
            sockets++;
            sending += toSend;
            receiving += received;
            dropped += fields.NextNumber();
        }

        page.Add(family, sockets, labels.With(("udp_state", "listen")));
        page.Add(family, dropped, labels.With(("udp_state", "dropped")));
        page.Add(family, receiving, labels.With(("udp_state", "rxqueued")));
        page.Add(family, sending, labels.With(("udp_state", "txqueued")));
    }
}
