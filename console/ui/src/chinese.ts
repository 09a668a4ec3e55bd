// All that is Chinese. It is a file of its own, which only its readers load.
export { chinese, translate } from './translate';
