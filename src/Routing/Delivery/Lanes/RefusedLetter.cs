using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The lane, entry count and time of a dead letter, for subtracting it from the lane's rejections.</summary>
internal readonly record struct RefusedLetter(LaneKey Lane, int Entries, DateTimeOffset At);
