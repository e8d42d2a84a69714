import com.alipay.sofa.jraft.util.NamedThreadFactory;
import com.alipay.sofa.jraft.util.SPI;
import com.alipay.sofa.jraft.util.timer.DefaultRaftTimerFactory;
import com.alipay.sofa.jraft.util.timer.HashedWheelTimer;
import com.alipay.sofa.jraft.util.timer.Timer;
import java.util.concurrent.TimeUnit;

/** The default timers, with a longer tick. Otherwise, four threads of each node would wake up every millisecond. */
@SPI(priority = 1)
public final class Timers extends DefaultRaftTimerFactory {
    @Override
    public Timer createTimer(String name) {
        return new HashedWheelTimer(new NamedThreadFactory(name, true), 50, TimeUnit.MILLISECONDS);
    }
}
