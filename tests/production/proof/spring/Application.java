import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.vault.authentication.LifecycleAwareSessionManager;
import org.springframework.vault.config.EnvironmentVaultConfiguration;
import org.springframework.vault.core.lease.SecretLeaseContainer;
import org.springframework.vault.core.lease.event.SecretLeaseCreatedEvent;
import org.springframework.vault.support.LeaseStrategy;
import tools.jackson.databind.json.JsonMapper;

/** Keeps the secret at the path of its first argument in the file of its second. System properties configure Spring Vault. */
public class Application {
  public static void main(String[] args) throws InterruptedException {
    var context = new AnnotationConfigApplicationContext(EnvironmentVaultConfiguration.class);
    context.getBean(LifecycleAwareSessionManager.class).setLeaseStrategy(LeaseStrategy.retainOnIoError());
    var secrets = context.getBean(SecretLeaseContainer.class);
    secrets.setLeaseStrategy(LeaseStrategy.retainOnIoError());
    secrets.addLeaseListener(event -> {
      if (event instanceof SecretLeaseCreatedEvent created) save(created, Path.of(args[1]));
    });
    secrets.requestRotatingSecret(args[0]);
    Thread.currentThread().join();
  }

  private static void save(SecretLeaseCreatedEvent event, Path file) {
    var json = new JsonMapper();
    var secret = json.createObjectNode().put("lease_id", event.getLease().getLeaseId()).putPOJO("data", event.getSecrets());
    var beside = Path.of(file + ".new");
    json.writeValue(beside, secret);
    try {
      Files.move(beside, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
