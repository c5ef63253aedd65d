import java.lang.reflect.Field;
import org.apache.kafka.common.config.ConfigDef;

/** Prints a line of NAME, TYPE and DEFAULT, separated by tabs, for each setting of the Kafka in the class path. */
public class Settings {
    public static void main(String[] arguments) throws Exception {
        ConfigDef definitions = (ConfigDef) Class.forName("kafka.server.KafkaConfig").getMethod("configDef").invoke(null);
        for (ConfigDef.ConfigKey key : definitions.configKeys().values()) {
            System.out.println(key.name + "\t" + key.type + "\t" + key.defaultValue);
        }
        // The authorizer has no definitions, only constants.
        for (Field field : Class.forName("org.apache.kafka.metadata.authorizer.StandardAuthorizer").getFields()) {
            if (field.getName().endsWith("_CONFIG")) System.out.println(field.get(null));
        }
        for (Object feature : features().getEnumConstants()) {
            System.out.println("feature." + feature.getClass().getMethod("featureName").invoke(feature));
        }
        System.out.println("feature." + org.apache.kafka.server.common.MetadataVersion.FEATURE_NAME);
    }

    private static Class<?> features() throws Exception {
        try {
            return Class.forName("org.apache.kafka.server.common.Feature");
        } catch (ClassNotFoundException inKafka3) {
            return Class.forName("org.apache.kafka.server.common.Features");
        }
    }
}
