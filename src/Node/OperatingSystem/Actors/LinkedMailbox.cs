using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace Weir.Node.OperatingSystem.Actors;

/// <summary>A mailbox that needs no buffer while it is empty. Akka's default allocates 1.1 KB in advance, and every
/// file, container and lane has two actors that receive a few messages in their lifetime.</summary>
internal sealed class LinkedMailbox(Akka.Actor.Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<LinkedMessages>
{
    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new LinkedMessages();
}

/// <summary>The messages of a <see cref="LinkedMailbox"/>, oldest first. Thread-safe.</summary>
internal sealed class LinkedMessages : IMessageQueue, IUnboundedMessageQueueSemantics
{
    private readonly LinkedList<Envelope> _messages = new();

    public bool HasMessages => Count > 0;

    public int Count
    {
        get
        {
            lock (_messages) return _messages.Count;
        }
    }

    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        lock (_messages) _messages.AddLast(envelope);
    }

    public bool TryDequeue(out Envelope envelope)
    {
        lock (_messages)
        {
            envelope = _messages.First?.Value ?? default;
            if (_messages.Count == 0) return false;
            _messages.RemoveFirst();
            return true;
        }
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        while (TryDequeue(out var envelope)) deadletters.Enqueue(owner, envelope);
    }
}
